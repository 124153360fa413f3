// Pages of a list: from the member, or from rows that the browser already has.

/**
 * The parameters that the API's lists share.
 * @template {string} [Sort=string]
 * @typedef {{text?: string, sort?: Sort, descending?: boolean, after?: string, limit: number}} PageQuery
 */

/**
 * @template Row
 * @typedef {{items: Row[], next?: string | null, total?: number | null}} Page
 */

/** @type {Intl.Collator | undefined} */
let collator;

/**
 * @param {import("./csv.js").Value} a
 * @param {import("./csv.js").Value} b
 */
function compare(a, b) {
  if (a == null || b == null) return Number(a == null) - Number(b == null);
  if (typeof a === "number" || typeof b === "number") return Number(a) - Number(b);
  // The digits in MAC addresses and DUIDs are not decimal numbers.
  if ([a, b].every((text) => /^(\w\w:){2}/.test(text))) return Number(a > b) - Number(a < b);
  collator ??= new Intl.Collator("en", { numeric: true });
  return collator.compare(a, b);
}

/**
 * Filters, sorts and pages rows by the values of their columns.
 * @template Row
 * @param {Row[]} rows
 * @param {import("../components/table.js").Column<Row>[]} columns
 * @param {PageQuery} query
 * @returns {Page<Row>}
 */
export function localPage(rows, columns, { text = "", sort, descending, after, limit }) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  /** @param {Row} row */
  const textOf = (row) =>
    columns
      .map((column) => column.value?.(row))
      .join(" ")
      .toLowerCase();
  const matches = rows.filter((row) => words.every((word) => textOf(row).includes(word)));
  const value = sort && columns.find((column) => column.sort === sort)?.value;
  if (value) matches.sort((a, b) => compare(value(a), value(b)) * (descending ? -1 : 1));
  const start = Number(after ?? 0);
  const end = start + limit;
  const total = matches.length;
  return { items: matches.slice(start, end), next: end < total ? String(end) : null, total };
}
