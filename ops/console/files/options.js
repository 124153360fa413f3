/* The fields for DHCP options, which are chosen by name. */

/** @import * as T from "./types.js" */
import { field, h } from "./dom.js";

/** @type {(value: any) => boolean} */
const isNested = value => [value].flat().some(item => typeof item === "object");

/** @type {(value: any) => string} */
export const valueText = value => value == null ? "" : isNested(value) ? JSON.stringify(value) : [value].flat().join(", ");

/** A text that does not fit the option stays a text, so that the member says what is wrong.
 * @type {(text: string, known: T.Json | undefined, before: any) => any} */
function parse(text, known, before) {
  const json = (/** @type {string} */ item) => { try { return JSON.parse(item); } catch { return item; } };
  if (isNested(before ?? "") && /^[[{]/.test(text)) return json(text);
  const item = (/** @type {string} */ one) => (known?.item_type ?? typeof [before].flat()[0]) === "string" ? one : json(one);
  if (!(known?.is_list ?? Array.isArray(before))) return item(text);
  const hasSpaces = known?.example.split(", ")[0].includes(" ") ?? true;
  return text.split(hasSpaces ? "," : /[\s,]/).map(one => one.trim()).filter(Boolean).map(item);
}

/** Returns the fields, and a function that reads them. The options in `always` have a field even if they are not set.
 * @param {T.Json} options
 * @param {T.Json[]} names of `/v1/option-names`
 * @param {{always?: string[], globals?: T.Json[], canChange: boolean, isSecond?: boolean}} more `isSecond` is for DHCPv6 in a form that also has DHCPv4 options */
export function optionFields(options, names, { always = [], globals = [], canChange, isSecond }) {
  const [key, legend, add] = isSecond ? ["option6", "DHCPv6 options", "Add a DHCPv6 option"] : ["option", "Options", "Add an option"];
  const knownOf = (/** @type {string} */ name) => names.find(known => known.name === name);
  const one = (/** @type {string} */ name) => {
    const known = knownOf(name), global = globals.find(option => option.name === name);
    const placeholder = global ? `global: ${valueText(global.value)}` : known && canChange && known.example !== "text" && `such as ${known.example}`;
    return field(known ? `${name} (${known.code})` : name, { name: `${key}.${name}`, value: valueText(options[name]), placeholder });
  };
  const fields = h("div", { class: "stack" }, [...new Set([...always, ...Object.keys(options)])].map(one));
  const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => {
    const name = target.value, input = () => [...fields.querySelectorAll("input")].find(input => input.name === `${key}.${name}`);
    if (name && !input()) fields.append(one(name));
    input()?.focus();
  };
  const choices = [{ value: "", text: "Choose by name" }, ...names.map(({ name, code }) => ({ value: name, text: `${name} (${code})` }))];
  const read = () => Object.fromEntries([...fields.querySelectorAll("input")].flatMap(input => {
    const name = input.name.slice(key.length + 1), text = input.value.trim();
    if (input.value === input.defaultValue) return name in options ? [[name, options[name]]] : [];
    return text ? [[name, parse(text, knownOf(name), options[name])]] : [];
  }));
  return { node: h("fieldset", { disabled: !canChange }, h("legend", {}, legend), fields, canChange && field(add, { name: `add-${key}`, options: choices, value: "", onchange }, "An empty field sets nothing.")), read };
}
