import { classes, h } from "../lib/dom.js";
import { messageOf } from "../lib/format.js";
import { icon } from "./icon.js";
import { rich } from "./text.js";
import { toast } from "./toast.js";

/**
 * @typedef {object} ButtonOptions
 * @property {"primary" | "danger" | "link"} [kind]
 * @property {boolean} [small]
 * @property {import("./icon.js").IconName} [icon]
 * @property {string} [label] the accessible name, if the text is ambiguous
 * @property {boolean} [disabled]
 */

/** @type {WeakSet<EventTarget>} */
const running = new WeakSet();

/**
 * Runs the action of a button or form, unless it is still running, and reports its failure.
 * @param {HTMLElement} control
 * @param {() => unknown} action
 */
export async function runOnce(control, action) {
  if (running.has(control)) return;
  running.add(control);
  control.setAttribute("aria-busy", "true");
  try {
    await action();
  } catch (error) {
    const isCancelled = error instanceof DOMException && error.name === "AbortError";
    if (!isCancelled) toast(["Error: ", rich(messageOf(error))], "critical");
  } finally {
    running.delete(control);
    control.removeAttribute("aria-busy");
  }
}

/**
 * @param {string} text
 * @param {string | (() => unknown)} action a function, or the target of a link
 * @param {ButtonOptions} [options]
 */
export function button(text, action, options = {}) {
  const { kind, small, label, disabled } = options;
  const content = [options.icon && icon(options.icon), text];
  const attributes = { class: classes("button", kind, small && "small"), "aria-label": label };
  if (typeof action === "string") return h("a", { ...attributes, href: action }, content);

  /** @param {Event} event */
  const onclick = (event) => {
    if (!disabled) runOnce(/** @type {HTMLElement} */ (event.currentTarget), action);
  };
  // Unlike `disabled`, `aria-disabled` keeps the keyboard focus.
  return h(
    "button",
    { ...attributes, type: "button", "aria-disabled": disabled && "true", onclick },
    content,
  );
}

/**
 * A choice among a few values.
 * @template {string} T
 * @param {string} label
 * @param {ReadonlyArray<readonly [value: T, text: string]>} choices
 * @param {T} current
 * @param {(value: T) => void} choose
 */
export function segmented(label, choices, current, choose) {
  const buttons = choices.map(([value, text]) =>
    h(
      "button",
      { type: "button", "aria-pressed": String(value === current), onclick: () => choose(value) },
      text,
    ),
  );
  return h("div", { class: "segmented", role: "group", "aria-label": label }, buttons);
}
