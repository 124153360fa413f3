// Form controls. `value` is the initial value: a redraw never overwrites what the user typed.

import { classes, h } from "../lib/dom.js";
import { runOnce } from "./button.js";
import { linkErrors } from "./form-errors.js";

/** @typedef {import("../lib/dom.js").Attributes & {name: string, hint?: Child}} FieldOptions */
/** @typedef {ReadonlyArray<readonly [value: string, text: string]>} Choices */

/**
 * @param {string} label
 * @param {FieldOptions} options
 * @param {(attributes: import("../lib/dom.js").Attributes) => Child} control
 */
function field(label, { hint, ...attributes }, control) {
  const id = attributes.id ?? `field-${attributes.name}`;
  const hintId = hint ? `${id}-hint` : null;
  return h(
    "div",
    { class: "field", "data-key": id },
    h("label", { for: id }, label),
    control({
      autocomplete: "off",
      spellcheck: "false",
      ...attributes,
      id,
      "aria-describedby": hintId,
    }),
    hint && h("small", { id: hintId }, hint),
  );
}

/**
 * @param {string} label
 * @param {FieldOptions} options
 */
export const inputField = (label, options) =>
  field(label, options, (attributes) => h("input", attributes));

/**
 * @param {string} label
 * @param {FieldOptions & {value?: string}} options
 */
export const textAreaField = (label, { value, ...options }) =>
  field(label, options, (attributes) => h("textarea", attributes, value));

/**
 * @param {Choices} choices
 * @param {import("../lib/dom.js").Attributes} attributes
 */
export function select(choices, { value: current, ...attributes }) {
  const options = choices.map(([value, text]) =>
    h("option", { value, selected: value === current }, text),
  );
  return h("select", attributes, options);
}

/**
 * @param {string} label
 * @param {Choices} choices
 * @param {FieldOptions} options
 */
export const selectField = (label, choices, options) =>
  field(label, options, (attributes) => select(choices, attributes));

/**
 * @param {Child} label
 * @param {import("../lib/dom.js").Attributes} attributes
 */
export const checkbox = (label, attributes) =>
  h(
    "label",
    { class: "checkbox" },
    h("input", { type: "checkbox", ...attributes }),
    h("span", {}, label),
  );

/**
 * Fields side by side, where there is room.
 * @param {...Child} fields
 */
export const fieldGrid = (...fields) => h("div", { class: "field-grid" }, fields);

/**
 * @param {string} text
 * @param {"primary" | "danger" | null} [kind]
 */
export const submitButton = (text, kind = "primary") =>
  h("button", { class: classes("button", kind) }, text);

/**
 * The value of the control that fired an event.
 * @param {Event} event
 */
export const valueOf = (event) => /** @type {HTMLInputElement} */ (event.target).value;

/**
 * The trimmed text of a field, or "" if there is no such field.
 * @param {FormData} data
 * @param {string} name
 */
export const textOf = (data, name) => String(data.get(name) ?? "").trim();

/**
 * @param {import("../lib/dom.js").Attributes & {submit: (data: FormData) => unknown}} options
 * @param {...Child} content
 */
export function form({ submit, ...attributes }, ...content) {
  /** @param {SubmitEvent} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const element = /** @type {HTMLFormElement} */ (event.currentTarget);
    runOnce(element, () => submit(new FormData(element, event.submitter)));
  };
  return linkErrors(h("form", { class: "stack", ...attributes, onsubmit }, content));
}
