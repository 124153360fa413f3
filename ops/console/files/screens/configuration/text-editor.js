// A text area with line numbers and marked lines. Only the numbers in view are drawn.

import { select, valueOf } from "../../components/form.js";
import { splitLines } from "../../lib/diff.js";
import { h, svg } from "../../lib/dom.js";
import { number } from "../../lib/format.js";

const ID = "text-editor";
const LINE_HEIGHT = 20;
const PADDING = 8;
const GUTTER_WIDTH = 52;
const LINES_ABOVE_CURSOR = 4;
/** A text area lays out all of its lines on each keystroke, so a long file is shown in parts. */
const PART_LINES = 2000;

/**
 * @param {{from: number, to: number}} range the numbers of the text area's first and last lines
 * @param {number} scrolled in pixels
 * @param {number[]} errorLines
 */
function gutter({ from, to }, scrolled, errorLines) {
  /** @param {number} line */
  const topOf = (line) => PADDING + (line - from) * LINE_HEIGHT - scrolled;
  const first = from + Math.max(0, Math.floor(scrolled / LINE_HEIGHT) - 1);
  const length = Math.min(to - first + 1, Math.ceil(innerHeight / LINE_HEIGHT));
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

export class TextEditor {
  /** The index of the part that is shown, or "all". */
  #part = "0";
  /** The lines around the text area. They stay fixed while the user types. */
  #hidden = { before: /** @type {string[]} */ ([]), after: /** @type {string[]} */ ([]) };
  /** Changes whenever the text area must be filled again. */
  #key = 0;
  #text = "";
  #lineCount = 0;
  #view;
  #onEdit;

  /**
   * @param {View} view
   * @param {(text: string) => void} onEdit receives the whole file
   */
  constructor(view, onEdit) {
    this.#view = view;
    this.#onEdit = onEdit;
  }

  get #lines() {
    return [...this.#hidden.before, ...splitLines(this.#text), ...this.#hidden.after];
  }

  /**
   * @param {string[]} lines
   * @param {string} part
   */
  #fill(lines, part) {
    const index = Math.min(Number(part), Math.floor((lines.length - 1) / PART_LINES));
    const [start, end] =
      part === "all" ? [0, lines.length] : [index * PART_LINES, (index + 1) * PART_LINES];
    this.#part = part === "all" ? part : String(index);
    this.#hidden = { before: lines.slice(0, start), after: lines.slice(end) };
    this.#text = lines.slice(start, end).join("\n");
    this.#lineCount = lines.length;
    this.#key++;
  }

  /** @param {string} text the whole file */
  setText(text) {
    this.#fill(splitLines(text), this.#part);
  }

  /** @param {Event} event */
  #onInput(event) {
    this.#text = valueOf(event);
    const lines = this.#lines;
    this.#lineCount = lines.length;
    this.#onEdit(lines.join("\n"));
  }

  get #range() {
    const { before, after } = this.#hidden;
    return { from: before.length + 1, to: this.#lineCount - after.length };
  }

  /** @param {number} line starting at 1 */
  goToLine(line) {
    if (line < this.#range.from || Math.min(line, this.#lineCount) > this.#range.to)
      this.#fill(this.#lines, String(Math.floor((line - 1) / PART_LINES)));
    this.#view.redraw();
    const area = document.getElementById(ID);
    if (!(area instanceof HTMLTextAreaElement)) return;
    const above = line - this.#range.from;
    const offset = area.value.split("\n", above).reduce((sum, text) => sum + text.length + 1, 0);
    area.setSelectionRange(offset, offset);
    area.focus();
    area.scrollTo(0, (above - LINES_ABOVE_CURSOR) * LINE_HEIGHT);
  }

  partPicker() {
    const { before, after } = this.#hidden;
    if (this.#part !== "all" && before.length + after.length === 0) return null;
    const length = Math.ceil(this.#lineCount / PART_LINES);
    /** @type {Array<[string, string]>} */
    const parts = Array.from({ length }, (_, index) => [
      String(index),
      `Part ${index + 1} of ${length}, from line ${number(index * PART_LINES + 1)}`,
    ]);
    /** @param {Event} event */
    const onchange = (event) => {
      this.#fill(this.#lines, valueOf(event));
      this.#view.redraw();
    };
    return select([["all", "Whole file"], ...parts], {
      "aria-label": "Lines shown",
      value: this.#part,
      onchange,
    });
  }

  /** @param {{label: string, errorLines: number[], readonly: boolean}} options */
  render({ label, errorLines, readonly }) {
    const area = h("textarea", {
      id: ID,
      "data-key": this.#key,
      "aria-label": label,
      "aria-invalid": errorLines.length > 0 && "true",
      wrap: "off",
      spellcheck: "false",
      autocapitalize: "off",
      readonly,
      oninput: (event) => this.#onInput(event),
      onscroll: this.#view.redraw,
    });
    const existing = document.querySelector(`#${ID}[data-key="${this.#key}"]`);
    // The text can be megabytes long, so skip it if the redraw keeps the existing element.
    if (!existing) area.value = this.#text;
    const numbers = gutter(this.#range, existing?.scrollTop ?? 0, errorLines);
    return h("div", { class: "text-editor" }, numbers, area);
  }
}
