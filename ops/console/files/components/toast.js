import { byId, h, render } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { icon } from "./icon.js";
import { lines, rich } from "./text.js";

const SUCCESS_MS = 10_000;
const WARNINGS_SHOWN = 5;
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

/**
 * Reports a change with the warnings of its reply, such as that it has not taken effect yet.
 * @param {Child} message
 * @param {string[]} [warnings]
 * @param {Tone} [tone] if there are no warnings
 */
export function toastWithWarnings(message, warnings = [], tone = "good") {
  if (warnings.length === 0) return toast(message, tone);
  const all = lines(warnings.map(rich));
  // The last one is kept, because a warning about the whole change may follow those about entries.
  const rest = all.splice(WARNINGS_SHOWN - 1, Math.max(0, all.length - WARNINGS_SHOWN));
  const more = rest.length > 0 && h("div", {}, `${count(rest.length, "warning")} not shown.`);

  toast([h("div", {}, message), all, more], "warning");
}
