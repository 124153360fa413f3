import { byId, h, render } from "../lib/dom.js";
import { icon } from "./icon.js";

const SUCCESS_MS = 10_000;
let timer = 0;
let keptUntil = 0;

export const clearToast = () => render(byId("toast"));

/** Errors belong to the screen that the user left. A recent result is kept for the next screen. */
export function clearOutdatedToast() {
  if (Date.now() >= keptUntil) clearToast();
}

/**
 * Reports the result of an action. Only a success disappears on its own.
 * @param {Child} message
 * @param {Tone} [tone]
 */
export function toast(message, tone = "good") {
  const dismiss = h(
    "button",
    { class: "icon-button", "aria-label": "Dismiss", onclick: clearToast },
    icon("close"),
  );
  render(byId("toast"), h("div", { class: `notice ${tone}` }, h("div", {}, message), dismiss));
  clearTimeout(timer);
  keptUntil = tone === "critical" ? 0 : Date.now() + SUCCESS_MS;
  if (tone === "good") timer = setTimeout(clearToast, SUCCESS_MS);
}
