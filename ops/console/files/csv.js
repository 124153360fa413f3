/* CSV files in which no cell is a formula: clients choose their host names themselves.
 * The apostrophes are those of ops/tables/src/formula.rs, which removes them again at an import. */

import { h } from "./dom.js";

/** @param {string} text */
function protect(text) {
  // A spreadsheet that expects another separator begins cells inside our cells.
  const parts = text.split(/(?<=[;\t\n\r])/).map((part, at) =>
    /^['" ]*[=+\-@＝＋－＠]/.test(part) || (at === 0 && /^'*\s/.test(part)) ? `'${part}` : part);
  return parts.join("") + (/\s'*$/.test(text) ? "'" : "");
}

/** @param {Array<string | number | null | undefined>} cells */
export function csvLine(cells) {
  const texts = cells.map(cell => typeof cell === "number" ? String(cell) : protect(cell ?? ""));
  return `${texts.map(text => /[",\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text).join(",")}\r\n`;
}

/** Saves a file. Without the byte order mark, Excel does not read it as UTF-8.
 * @param {string} name
 * @param {BlobPart[]} parts */
export function download(name, parts) {
  const href = URL.createObjectURL(new Blob(["\ufeff", ...parts], { type: "text/csv" }));
  /** @type {HTMLElement} */ (h("a", { href, download: `${name.toLowerCase().replace(/[^a-z0-9.]+/g, "-")}.csv` })).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
