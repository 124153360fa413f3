// A unified diff. Comparing is separate from drawing, because screens are redrawn often.

import { diff, splitLines } from "../lib/diff.js";
import { classes, h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { muted } from "./text.js";

const CONTEXT_LINES = 3;
const ROWS_SHOWN = 500;

const KINDS = /** @type {const} */ ({
  added: { element: "ins", sign: "+", tone: "good" },
  removed: { element: "del", sign: "−", tone: "critical" },
  context: { element: "span", sign: "", tone: null },
  gap: { element: "span", sign: "", tone: "neutral" },
});

/** @typedef {{kind: keyof typeof KINDS, text: string, line?: number}} DiffRow */

/**
 * @param {DiffRow["kind"]} kind
 * @param {string[]} lines
 * @param {number} offset the number of preceding lines
 * @returns {DiffRow[]}
 */
const rowsOf = (kind, lines, offset) =>
  lines.map((text, index) => ({ kind, text, line: offset + index + 1 }));

/**
 * Returns the changed lines with their context.
 * @param {string} before
 * @param {string} after
 */
export function compare(before, after) {
  const old = splitLines(before);
  const hunks = diff(old, splitLines(after));
  /** @type {DiffRow[][]} */
  const parts = [];
  let [end, growth] = [0, 0];
  hunks.forEach(({ from, to, lines }, index) => {
    const start = Math.max(end, from - CONTEXT_LINES);
    if (index > 0 && start > end)
      parts.push([{ kind: "gap", text: count(start - end, "unchanged line") }]);
    parts.push(
      rowsOf("context", old.slice(start, from), start + growth),
      rowsOf("removed", old.slice(from, to), from),
      rowsOf("added", lines, from + growth),
    );
    growth += lines.length - (to - from);
    end = Math.min(to + CONTEXT_LINES, hunks[index + 1]?.from ?? old.length);
    parts.push(rowsOf("context", old.slice(to, end), to + growth));
  });
  return parts.flat();
}

/** @param {DiffRow} row */
function diffLine({ kind, text, line }) {
  const { element, sign, tone } = KINDS[kind];
  return h(
    "div",
    { class: classes("diff-line", tone) },
    muted(line),
    h("span", {}, sign),
    h(element, {}, text),
  );
}

/**
 * @param {string} label
 * @param {DiffRow[]} rows from `compare`
 */
export function diffView(label, rows) {
  if (rows.length === 0)
    return h("p", { class: "muted" }, "No visible differences. Secrets are not compared.");
  const shown = rows.slice(0, ROWS_SHOWN);
  const rest = rows.length - shown.length;
  if (rest > 0) shown.push({ kind: "gap", text: `${count(rest, "more line")} not shown` });
  return h(
    "div",
    { class: "diff", tabindex: 0, role: "group", "aria-label": label },
    shown.map(diffLine),
  );
}
