// The building blocks of a screen.

import { classes, h } from "../lib/dom.js";
import { icon } from "./icon.js";

/**
 * @param {Child} title
 * @param {{back?: [text: string, href: string], badges?: Child, subtitle?: Child, actions?: Child}} [options]
 */
export function pageHeader(title, { back, badges, subtitle, actions } = {}) {
  const heading = [
    back && h("a", { class: "back", href: back[1] }, icon("back"), back[0]),
    h("div", { class: "row" }, h("h1", {}, title), badges),
    subtitle && h("p", { class: "muted" }, subtitle),
  ];
  return h("div", { class: "page-header" }, h("div", {}, heading), actions && row(actions));
}

/**
 * @param {{title?: string, actions?: Child, key?: string}} options
 * @param {...Child} content
 */
export function card({ title, actions, key = title }, ...content) {
  const header = title && h("div", { class: "card-header" }, h("h2", {}, title), row(actions));
  return h("section", { class: "card", "data-key": key }, header, content);
}

/** @param {...Child} content */
export const row = (...content) => h("div", { class: "row" }, content);

/** @param {...Child} content */
export const stack = (...content) => h("div", { class: "stack" }, content);

/**
 * Two columns of cards, or one on a narrow screen.
 * @param {...Child} cards
 */
export const columns = (...cards) => h("div", { class: "columns" }, cards);

/** @typedef {{label: string, value: Child, note?: Child, tone?: Tone}} Figure */

/**
 * A row of key figures.
 * @param {Figure[]} items
 */
export function figures(items) {
  const cards = items.map(({ label, value, note, tone }) =>
    h(
      "div",
      { class: "card figure" },
      h("dt", {}, label),
      h("dd", { class: classes("value", tone) }, value),
      h("dd", {}, note),
    ),
  );
  return h("dl", { class: "figures" }, cards);
}

/**
 * Names and values. Entries without a value are omitted.
 * @param {Array<[name: string, value: Child]>} entries
 */
export function facts(entries) {
  const items = entries
    .filter(([, value]) => !isBlank(value))
    .map(([name, value]) => h("div", { "data-key": name }, h("dt", {}, name), h("dd", {}, value)));
  return h("dl", { class: "facts" }, items);
}

/**
 * @param {Child} child
 * @returns {boolean}
 */
export const isBlank = (child) =>
  Array.isArray(child) ? child.every(isBlank) : !child && child !== 0;

/**
 * Links to the parts of a screen.
 * @param {string} label
 * @param {Array<{text: string, href: string, isCurrent: boolean}>} items
 */
export function tabs(label, items) {
  const links = items.map(({ text, href, isCurrent }) =>
    h("a", { href, "aria-current": isCurrent && "page" }, text),
  );
  return h("nav", { class: "tabs", "aria-label": label }, links);
}

/**
 * @param {Tone} tone
 * @param {...Child} content
 */
export const notice = (tone, ...content) => h("div", { class: `notice ${tone}` }, content);

/**
 * Commands or file content.
 * @param {string} text
 */
export const codeBlock = (text) => h("pre", { class: "code" }, text);
