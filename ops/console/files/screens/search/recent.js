// The searches that this browser remembers.

import { button } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { table } from "../../components/table.js";
import { SEARCHES_KEY } from "../../lib/user-data.js";
import { clipped, searchLink } from "../leases/columns.js";

const LIMIT = 8;

/** @typedef {[text: string, result: string]} Search */

/** @type {import("../../components/table.js").Column<Search>[]} */
const COLUMNS = [
  { title: "Search", cell: ([text]) => clipped(text, searchLink(text)) },
  { title: "Result", cell: ([, result]) => result },
];

/** @returns {Search[]} */
const stored = () => JSON.parse(localStorage.getItem(SEARCHES_KEY) ?? "[]");

/**
 * @param {string} text
 * @param {string} result
 */
export function rememberSearch(text, result) {
  const others = stored().filter(([other]) => other !== text);
  localStorage.setItem(SEARCHES_KEY, JSON.stringify([[text, result], ...others].slice(0, LIMIT)));
}

/** @param {View} view */
export function recentSearches(view) {
  const title = "Recent searches";
  const clear = () => {
    localStorage.removeItem(SEARCHES_KEY);
    view.redraw();
  };
  const actions = button("Clear", clear, { kind: "link" });
  const searches = stored();
  return (
    searches.length > 0 &&
    card({ title, actions }, table(searches, { label: title, columns: COLUMNS }))
  );
}
