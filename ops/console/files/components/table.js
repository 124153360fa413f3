import { classes, h } from "../lib/dom.js";
import { NONE } from "../lib/format.js";
import { icon } from "./icon.js";
import { isBlank } from "./layout.js";
import { muted, spoken } from "./text.js";

/**
 * @template Row
 * @template {string} [Sort=string]
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => import("../lib/csv.js").Value} [value] for exporting, and for sorting and filtering in the browser
 * @property {(row: Row) => Child} [cell] the default is the value
 * @property {Sort} [sort] the sort key of a sortable column
 * @property {() => Child} [control] replaces the visible title, such as a checkbox for all rows
 * @property {boolean} [numeric]
 * @property {boolean} [optional] omitted on narrow screens
 * @property {boolean} [actions] holds buttons, and has no visible title
 */

/**
 * @template Row
 * @typedef {object} TableOptions
 * @property {string} label
 * @property {Column<Row>[]} columns
 * @property {(row: Row) => string | number} [rowKey] keeps the focus on its row when rows move
 * @property {boolean} [stacked] on a phone, shows each row as a list of titles and values
 * @property {{sort?: string, descending?: boolean, change: (sort: string) => void}} [order]
 */

/** @param {Column<never>} column */
const classOf = ({ numeric, optional, actions }) =>
  classes(numeric && "numeric", optional && "optional", actions && "actions");

/**
 * @param {Column<never>} column
 * @param {TableOptions<never>["order"]} order
 */
function header(column, order) {
  const { title, sort } = column;
  const attributes = { scope: "col", class: classOf(column) };
  if (column.control) return h("th", attributes, spoken(title), column.control());
  if (!order || !sort) return h("th", attributes, column.actions ? spoken(title) : title);
  const direction = order.sort === sort && (order.descending ? "descending" : "ascending");
  const arrow = direction && icon(order.descending ? "down" : "up");
  const control = h("button", { type: "button", onclick: () => order.change(sort) }, title, arrow);
  return h("th", { ...attributes, "aria-sort": direction }, control);
}

/**
 * @template Row
 * @param {Column<Row>} column
 * @param {Row} row
 */
function cell(column, row) {
  const content = (column.cell ?? column.value)?.(row);
  const shown = isBlank(content) && !column.actions ? muted(NONE) : content;
  return h("td", { class: classOf(column), "data-title": column.title }, h("div", {}, shown));
}

/**
 * A short table. For filtering, sorting and paging, see list.js.
 * @template Row
 * @param {Row[]} rows
 * @param {TableOptions<Row>} options
 */
export function table(rows, { label, columns, rowKey, stacked, order }) {
  const head = h(
    "tr",
    {},
    columns.map((column) => header(column, order)),
  );
  const body = rows.map((row) =>
    h(
      "tr",
      { "data-key": rowKey?.(row) },
      columns.map((column) => cell(column, row)),
    ),
  );
  const element = h(
    "table",
    { "aria-label": label, class: stacked && "stacked" },
    h("thead", {}, head),
    h("tbody", {}, body),
  );
  // The wrapper takes the focus, so that a wide table can be scrolled by keyboard.
  return h("div", { class: "table", tabindex: 0, role: "group", "aria-label": label }, element);
}
