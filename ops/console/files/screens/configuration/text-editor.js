// A text area with line numbers and marked lines. Only the numbers in view are drawn.

import { valueOf } from "../../components/form.js";
import { byId, h, svg } from "../../lib/dom.js";

const ID = "text-editor";
const LINE_HEIGHT = 20;
const PADDING = 8;
const GUTTER_WIDTH = 52;
const LINES_ABOVE_CURSOR = 4;

/**
 * @typedef {object} EditorOptions
 * @property {string} label
 * @property {string} text
 * @property {number} version increase it to replace the typed text with `text`
 * @property {number} lineCount
 * @property {number[]} errorLines
 * @property {boolean} readonly
 * @property {(text: string) => void} edit
 * @property {() => void} redraw
 */

/** @param {EditorOptions} options */
function gutter({ lineCount, errorLines }) {
  const scrolled = document.getElementById(ID)?.scrollTop ?? 0;
  /** @param {number} line */
  const topOf = (line) => PADDING + (line - 1) * LINE_HEIGHT - scrolled;
  const first = Math.max(1, Math.floor(scrolled / LINE_HEIGHT));
  const length = Math.min(lineCount - first + 1, Math.ceil(innerHeight / LINE_HEIGHT));
  const lines = Array.from({ length }, (_, index) => first + index).map((line) => {
    const hasError = errorLines.includes(line);
    const mark = hasError && svg("rect", { y: topOf(line), width: "100%", height: LINE_HEIGHT });
    const number = svg(
      "text",
      { x: GUTTER_WIDTH - PADDING, y: topOf(line) + LINE_HEIGHT / 2 },
      line,
    );
    return svg("g", { class: hasError && "critical" }, mark, number);
  });
  const background = svg("rect", { class: "neutral", width: GUTTER_WIDTH, height: "100%" });
  return svg("svg", { "aria-hidden": "true" }, background, lines);
}

/** @param {EditorOptions} options */
export function textEditor(options) {
  const { label, errorLines, readonly, edit, redraw } = options;
  const area = h("textarea", {
    id: ID,
    "data-key": options.version,
    "aria-label": label,
    "aria-invalid": errorLines.length > 0 && "true",
    wrap: "off",
    spellcheck: "false",
    autocapitalize: "off",
    readonly,
    oninput: (event) => edit(valueOf(event)),
    onscroll: redraw,
  });
  // The text can be megabytes long, so skip it if the redraw keeps the existing element.
  if (document.getElementById(ID)?.dataset.key !== area.dataset.key) area.value = options.text;
  return h("div", { class: "text-editor" }, gutter(options), area);
}

/** @param {number} line starting at 1 */
export function goToLine(line) {
  const area = /** @type {HTMLTextAreaElement} */ (byId(ID));
  const offset = area.value.split("\n", line - 1).reduce((sum, text) => sum + text.length + 1, 0);
  area.setSelectionRange(offset, offset);
  area.focus();
  area.scrollTo(0, (line - 1 - LINES_ABOVE_CURSOR) * LINE_HEIGHT);
}
