// Sign-in through an OpenID Connect provider, which sends the browser back here with a code.

import { button } from "../components/button.js";
import { api } from "../lib/api.js";

const REQUESTED_SCREEN = "screen-before-sign-in";

async function goToProvider() {
  const { url } = await api.post("/sign-in/oidc");
  sessionStorage.setItem(REQUESTED_SCREEN, location.hash);
  location.assign(url);
}

/**
 * The provider redirects to one URL only, and cookies are bound to a host. A page with another
 * origin therefore links to that URL.
 * @param {string} url the console URL that is registered with the provider
 */
export function singleSignOnButton(url) {
  const { origin, host } = new URL(url);
  if (origin !== location.origin)
    return button(`Single sign-on at ${host}`, url + location.hash, { kind: "primary" });
  return button("Use single sign-on", goToProvider, { kind: "primary" });
}

/** Completes the sign-in if the provider sent the browser here. */
export async function returnFromProvider() {
  const { code, state, error, error_description } = Object.fromEntries(
    new URLSearchParams(location.search),
  );
  if (!state) return;
  const screen = sessionStorage.getItem(REQUESTED_SCREEN);
  sessionStorage.removeItem(REQUESTED_SCREEN);
  history.replaceState(null, "", location.pathname + (screen ?? ""));
  // Anyone can craft such a link, so its text is shown only if this tab started a sign-in.
  if (screen === null) return;
  if (!code) throw new Error(`The identity provider reported: ${error_description ?? error}`);
  await api.put("/sign-in/oidc", { json: { code, state } });
}
