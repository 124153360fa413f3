// CSV files in which no cell is a formula, because clients choose their own host names.
// The escaping matches ops/tables/src/formula.rs, which undoes it on import.

import { h } from "./dom.js";

/** @typedef {string | number | null | undefined} Value */

/** @param {string} text */
function escapeFormulas(text) {
  // A spreadsheet that expects another separator starts new cells inside ours.
  const parts = text.split(/(?<=[;\t\n\r])/).map((part, index) => {
    const isUnsafe = /^['" ]*[=+\-@＝＋－＠]/.test(part) || (index === 0 && /^'*\s/.test(part));
    return isUnsafe ? `'${part}` : part;
  });
  return parts.join("") + (/\s'*$/.test(text) ? "'" : "");
}

/** @param {Value} value */
function cell(value) {
  const text = typeof value === "number" ? String(value) : escapeFormulas(value ?? "");
  return /[",\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** @param {Value[]} values */
export const csvLine = (values) => `${values.map(cell).join(",")}\r\n`;

/**
 * @param {string} name
 * @param {BlobPart[]} lines
 */
export function downloadCsv(name, lines) {
  // Excel needs the byte order mark to recognize UTF-8.
  const href = URL.createObjectURL(new Blob(["\ufeff", ...lines], { type: "text/csv" }));
  h("a", { href, download: `${name.toLowerCase().replace(/[^a-z0-9.]+/g, "-")}.csv` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
