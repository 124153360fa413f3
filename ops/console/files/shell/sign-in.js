import { form, inputField, submitButton, textOf } from "../components/form.js";
import { errorNotice } from "../components/states.js";
import { muted, rich } from "../components/text.js";
import { api, hasStatus } from "../lib/api.js";
import { byId, h } from "../lib/dom.js";
import { currentLocation, href } from "../lib/location.js";
import { session } from "../lib/session.js";
import { brand } from "./sidebar.js";
import { returnFromProvider, singleSignOnButton } from "./single-sign-on.js";

/** Signs in if the URL comes from the identity provider or from `leasehold console`. */
export async function signInFromUrl() {
  await returnFromProvider();
  const { screen, params } = currentLocation();
  if (screen !== "link") return;
  history.replaceState(null, "", href("dashboard"));
  try {
    await api.put("/sign-in", { json: { secret: params.get("secret") ?? "" } });
  } catch (cause) {
    if (!hasStatus(cause, 401)) throw cause;
    throw new Error("This link has expired or was already used. Run `leasehold console` again.", {
      cause,
    });
  }
}

/** @param {string} token */
async function signInWithToken(token) {
  if (!/^[ -~]+$/.test(token)) throw new Error("The token contains invalid characters.");
  await api.post("/sign-in", { token });
}

/**
 * @param {View} view
 * @param {unknown} error why an earlier attempt failed, if there was one
 * @param {() => Promise<void>} onSignedIn
 */
export function signInScreen(view, error, onSignedIn) {
  const { member, single_sign_on } = session;
  const selectToken = () => /** @type {HTMLInputElement} */ (byId("field-token")).select();

  /** @param {FormData} data */
  async function submit(data) {
    try {
      await signInWithToken(textOf(data, "token"));
    } catch (failure) {
      error = failure;
      view.redraw();
      return selectToken();
    }
    await onSignedIn();
  }

  const hint = "An administrator can create one on the Access screen.";
  view.show(() => [
    h("div", { class: "brand" }, brand()),
    form(
      { class: "card", submit },
      h("div", {}, h("h1", {}, "Sign in"), muted(`Server: ${member}`)),
      Boolean(error) && errorNotice("Sign-in failed.", error),
      single_sign_on && singleSignOnButton(single_sign_on),
      // Password managers file the token under this name.
      h("input", { type: "text", hidden: true, autocomplete: "username", value: member }),
      inputField("Token", {
        name: "token",
        type: "password",
        required: true,
        autocomplete: "current-password",
        hint,
      }),
      submitButton("Sign in", single_sign_on ? null : "primary"),
      muted(
        rich(`No token? Run \`leasehold console\` as root on ${member} to get a sign-in link.`),
      ),
    ),
  ]);
  byId("field-token").focus();
}
