// Describes the cells of an address map. A cell is one address or prefix, or a block of them.

import { startsIpv6Prefix } from "../../lib/addresses.js";
import { number } from "../../lib/format.js";
import { href, leaseHref } from "../../lib/location.js";

/**
 * @typedef {object} Cell
 * @property {string} name its address or prefix
 * @property {string} status
 * @property {string} classes
 * @property {string} [href]
 */

const STATES = /** @type {const} */ ([
  ["leased", "Leased"],
  ["reserved_leased", "Reserved and leased"],
  ["reserved", "Reserved"],
  ["declined", "Declined"],
  ["ended", "Lease ended"],
  ["held", "Held"],
  ["available", "Available"],
  ["outside", "Not in a pool"],
]);

/** subnets.css has a class for each level. */
const FILL_LEVELS = 5;

/**
 * In the API, `unused` includes the held addresses.
 * @param {Api["AddressCell6"]} cell
 * @param {(typeof STATES)[number][0]} state
 */
const countOf = (cell, state) => (state === "available" ? cell.unused - cell.held : cell[state]);

/**
 * Counts the addresses in each state that occurs.
 * @param {Api["PoolMap"]["cells"]} cells
 */
export const countStates = (cells) =>
  STATES.map(([state, label]) => ({
    state,
    label,
    total: cells.reduce((sum, cell) => sum + countOf(cell, state), 0),
  })).filter(({ total }) => total > 0);

/**
 * @param {Api["AddressCell6"]} cell
 * @param {Api["Utilization"]} subnet
 * @returns {Cell}
 */
function describeAddress(cell, { delegated_length, vpn }) {
  const [classes, status] = STATES.find(([state]) => countOf(cell, state)) ?? STATES[0];
  const name = delegated_length ? `${cell.first}/${delegated_length}` : cell.first;
  return { name, status, classes, href: leaseHref(cell.first, vpn) };
}

/**
 * @param {string} first
 * @param {number} length
 * @param {Api["Utilization"]} subnet
 */
function locateBlock(first, length, { kind, prefix, vpn }) {
  const name = `${first}/${length}`;
  if (kind === "subnet4") return { name, href: href("subnet", { prefix, vpn, part: name }) };
  // IPv6 blocks are counted from the start of the pool, which may not be on a prefix boundary.
  return startsIpv6Prefix(first, length)
    ? { name, href: href("leases", { search: name }) }
    : { name: `From ${first}` };
}

/** @param {Api["AddressCell6"]} cell */
function blockUsage(cell) {
  const states = countStates([cell]);
  const usable = states.reduce((sum, { total }) => sum + total, 0) - cell.outside;
  const level = Math.ceil(((usable - cell.unused) * FILL_LEVELS) / usable);
  return {
    status: states.map(({ label, total }) => `${number(total)} ${label.toLowerCase()}`).join(", "),
    classes: usable ? `block fill-${level}${cell.held ? " has-held" : ""}` : "outside",
  };
}

/**
 * @param {Api["PoolMap"]} map
 * @param {Api["Utilization"]} subnet
 * @returns {Cell[]}
 */
export function describeCells({ cells, cell_size, length }, subnet) {
  if (cell_size === 1) return cells.map((cell) => describeAddress(cell, subnet));
  const blockLength = length - Math.log2(cell_size);
  return cells.map((cell) => ({
    ...locateBlock(cell.first, blockLength, subnet),
    ...blockUsage(cell),
  }));
}

/**
 * Joins adjacent cells that have the same status.
 * @param {Cell[]} cells
 */
export function joinRanges(cells) {
  /** @type {Array<Cell & {last?: string}>} */
  const ranges = [];
  for (const cell of cells) {
    const range = ranges.at(-1);
    if (range?.status === cell.status) range.last = cell.name;
    else ranges.push({ ...cell });
  }
  return ranges;
}
