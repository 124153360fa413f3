// A transparent text area on top of a highlighted copy of its text. Both wrap long lines.

import { select, valueOf } from "../../components/form.js";
import { splitLines } from "../../lib/diff.js";
import { h } from "../../lib/dom.js";
import { number } from "../../lib/format.js";
import { highlight, offsetOfLine, splitBlocks } from "./highlight.js";

const ID = "text-editor";
const PIXELS_ABOVE_CURSOR = 88;
/** A text area lays out all of its lines on each keystroke, so a long file is shown in parts. */
const PART_LINES = 2000;

export class TextEditor {
  /** The index of the part that is shown, or "all". */
  #part = "0";
  /** The lines around the text area. They stay fixed while the user types. */
  #hidden = { before: /** @type {string[]} */ ([]), after: /** @type {string[]} */ ([]) };
  /** Changes whenever the text area must be filled again. */
  #key = 0;
  #text = "";
  /** @type {import("./highlight.js").Block[]} */
  #blocks = [];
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
    this.#setShownText(lines.slice(start, end).join("\n"));
    this.#key++;
  }

  /** @param {string} text */
  #setShownText(text) {
    const { before, after } = this.#hidden;
    const lines = splitLines(text);
    this.#text = text;
    this.#blocks = splitBlocks(lines, before);
    this.#lineCount = before.length + lines.length + after.length;
  }

  /** @param {string} text the whole file */
  setText(text) {
    this.#fill(splitLines(text), this.#part);
  }

  /** @param {Event} event */
  #onInput(event) {
    this.#setShownText(valueOf(event));
    this.#onEdit(this.#lines.join("\n"));
  }

  /** @param {Element} area */
  #follow(area) {
    area.previousElementSibling?.scrollTo(0, area.scrollTop);
    this.#view.redraw();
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
    const copy = area?.previousElementSibling;
    if (!(area instanceof HTMLTextAreaElement) || !copy) return;
    const above = Math.min(line, this.#lineCount) - this.#range.from;
    const offset = area.value.split("\n", above).reduce((sum, text) => sum + text.length + 1, 0);
    area.setSelectionRange(offset, offset);
    area.focus();
    area.scrollTop = offsetOfLine(copy, above, this.#view.redraw) - PIXELS_ABOVE_CURSOR;
    this.#follow(area);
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
      "aria-label": label,
      "aria-invalid": errorLines.length > 0 && "true",
      spellcheck: "false",
      autocapitalize: "off",
      readonly,
      oninput: (event) => this.#onInput(event),
      onscroll: ({ currentTarget }) => this.#follow(/** @type {Element} */ (currentTarget)),
    });
    const existing = document.querySelector(`.text-editor[data-key="${this.#key}"] .highlighted`);
    // The text can be megabytes long, so skip it if the redraw keeps the existing element.
    if (!existing) area.value = this.#text;
    return h(
      "div",
      { class: "text-editor", "data-key": this.#key },
      highlight(this.#blocks, errorLines, existing),
      area,
    );
  }
}
