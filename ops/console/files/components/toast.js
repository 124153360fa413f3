import { byId, h, render } from "../lib/dom.js";
import { icon } from "./icon.js";

const SUCCESS_MS = 10_000;
let timer = 0;

export const clearToast = () => render(byId("toast"));

/**
 * Reports the result of an action. Warnings and errors stay until they are dismissed.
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
  if (tone === "good") timer = setTimeout(clearToast, SUCCESS_MS);
}
