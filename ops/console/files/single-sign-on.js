/* Sign-in at an OpenID Connect provider. The provider sends the browser back to this page with a code. */

import { call } from "./api.js";
import { done, h } from "./dom.js";

/** The key under which this tab keeps the screen that was asked for. */
const SCREEN = "screen-before-sign-in";

/**
 * @param {string} text
 */
function fail(text) {
  done(h("b", { class: "bad" }, "Not signed in. "), text.charAt(0).toUpperCase() + text.slice(1));
}

/**
 * Goes to the provider.
 * @param {Event} event
 */
async function leave(event) {
  const button = /** @type {HTMLButtonElement} */ (event.currentTarget);
  button.disabled = true;
  try {
    const { url } = await call("POST", "sign-in/oidc");
    sessionStorage.setItem(SCREEN, location.hash);
    location.assign(url);
  } catch (error) {
    fail(/** @type {Error} */ (error).message);
  }
  // The browser may show this page again as it was left.
  button.disabled = false;
}

/**
 * The button of the sign-in page. The provider sends browsers back to one URL only, and cookies
 * belong to a host. So a page with another address gets a link to that one.
 * @param {string | undefined} url The URL of this console that the provider knows.
 * @returns {Element | false}
 */
export function singleSignOn(url) {
  if (!url) return false;
  const { origin, host } = new URL(url);
  if (origin !== location.origin) return h("a", { class: "button", href: url + location.hash }, `Single sign-on at ${host}`);
  return h("button", { type: "button", class: "primary", onclick: leave }, "Use single sign-on");
}

/** Signs in if the provider has sent the browser here. */
export async function returnFromProvider() {
  const reply = new URLSearchParams(location.search);
  const code = reply.get("code"), state = reply.get("state"), screen = sessionStorage.getItem(SCREEN);
  if (!state) return;
  sessionStorage.removeItem(SCREEN);
  history.replaceState(null, "", location.pathname + (screen ?? ""));
  // Anybody can make a link with such parameters, and its text must not appear in the console.
  if (screen === null) return;
  if (!code) return fail(`the provider says: ${reply.get("error_description") ?? reply.get("error")}`);
  try {
    await call("PUT", "sign-in/oidc", { json: { code, state } });
  } catch (error) {
    fail(/** @type {Error} */ (error).message);
  }
}
