/* The addresses of a subnet by their state. The list below the map says the same for keyboards and files. */

/** @import * as T from "./types.js" */
import { toNumber, toText } from "./addresses.js";
import { figure, filled, leaseHref, plain, subnetHref } from "./columns.js";
import { code, h } from "./dom.js";
import { listOf } from "./list.js";
import { number } from "./words.js";

const STATES = [["leased", "Leased"], ["reserved_leased", "Reserved, leased"], ["reserved", "Reserved"], ["declined", "Declined"], ["ended", "Ended, not free yet"], ["unused", "Unused"], ["outside", "Not in a pool"]];
/** A block is filled in so many steps. style.css has a class for each. */
const LEVELS = 8;
const ROWS = 16;

/** @type {(map: T.Json, subnet: T.Json) => any} */
export function addressMap(map, { prefix, vpn }) {
  /** @type {{items: T.Json[], cell_size: number}} */
  const { items, cell_size: size } = /** @type {any} */ (map);
  const blockOf = (/** @type {T.Json} */ cell) => `${cell.first}/${32 - Math.log2(size)}`;
  const hrefOf = (/** @type {T.Json} */ cell) => size === 1 ? leaseHref({ ip: cell.first, vpn }) : subnetHref(prefix, vpn, blockOf(cell));
  const stateOf = (/** @type {T.Json} */ cell) => STATES.find(([key]) => cell[key]) ?? STATES[0];
  const square = (/** @type {T.Json} */ cell) => {
    const used = size - cell.unused - cell.outside, [key, name] = stateOf(cell);
    const title = size === 1 ? `${cell.first}: ${name}` : `${blockOf(cell)}: ${number(used)} used, ${number(cell.unused)} unused`;
    const look = size === 1 || !used ? key : `block f${Math.ceil(used / (used + cell.unused) * LEVELS)}`;
    return h("a", { href: hrefOf(cell), class: look, title, "aria-label": title, tabindex: -1 }, cell.first.split(".")[3 - Math.floor(Math.log2(size) / 8)]);
  };
  const first = plain("First", "first", { cell: row => h("a", { class: "id", href: hrefOf(row) }, row.first) });
  const ranges = () => {
    /** @type {T.Json[]} */
    const runs = [];
    for (const cell of items) {
      const state = stateOf(cell)[1], run = runs.at(-1);
      if (run?.state === state) Object.assign(run, { last: toText(toNumber(run.first) + run.size), size: run.size + 1 });
      else runs.push({ first: cell.first, last: cell.first, state, size: 1 });
    }
    return listOf({ label: "Address ranges", key: "map", size: ROWS, columns: [first, plain("Last", "last", { classes: "wide", cell: row => code(row.last) }), plain("State", "state"), figure("Addresses", "size")] }, runs);
  };
  const blocks = () => listOf({ label: "Address blocks", key: "map", size: ROWS, columns: filled([first, ...STATES.map(([key, name]) => figure(name, key))], items) }, items);
  const sums = STATES.map(([key, name]) => ({ key, name, sum: items.reduce((sum, cell) => sum + cell[key], 0) }));
  return [
    h("p", { class: "legend" }, sums.filter(({ sum }) => sum).map(({ key, name, sum }) => h("span", {}, size === 1 && h("i", { class: key }), `${name} `, h("b", {}, number(sum))))),
    h("div", { class: items.length > 256 ? "map dense" : "map", role: "group", "aria-label": "Address map" }, items.map((cell, at) => [items.length > 256 && size === 1 && at % 256 === 0 && code(`${cell.first}/24`), square(cell)])),
    size > 1 && h("p", { class: "soft" }, `Each cell is a /${32 - Math.log2(size)}, filled as far as it is used. Choose one to see its addresses.`),
    h("details", {}, h("summary", {}, "The map as a list"), size === 1 ? ranges() : blocks()),
  ];
}
