/* The use of IPv6 subnets, address pools and prefix pools. */

/** @import * as T from "./types.js" */
import { get, path } from "./api.js";
import { FREE, IN_USE, SUBNETS, figure, filled, plain, subnetHref } from "./columns.js";
import { h } from "./dom.js";
import { longLink } from "./families.js";
import { listOf } from "./list.js";

/** @type {(name: string) => string} */
export const poolHref = name => `#${path("prefix-pool", { name })}`;

/** @type {(values: number[]) => number} */
const sum = values => values.reduce((total, value) => total + value, 0);
/** @type {(pools: T.Json[]) => T.Json} */
const totals = pools => ({ size: sum(pools.map(pool => pool.size)), leased: sum(pools.map(pool => pool.states.active ?? 0)), free: sum(pools.flatMap(pool => Object.values(pool.free))) });

/** @type {(view: T.View) => Promise<T.Json[]>} */
export const readSubnets6 = async view => (await get("v1/subnets6", view)).items.map((/** @type {T.Json} */ subnet) => ({ ...subnet, ...totals(subnet.pools) }));
/** @type {(view: T.View) => Promise<T.Json[]>} */
export const readPrefixPools = async view => (await get("v1/pools6", view)).items.map((/** @type {T.Json} */ { settings, subnets, usage, waiting }) => ({ ...settings, ...totals([usage]), subnets, waiting: waiting || null }));
/** @type {(subnet: T.Json) => T.Json[]} */
export const addressPools = subnet => subnet.pools.map((/** @type {T.Json} */ pool) => ({ ...subnet, range: pool.range, ...totals([pool]) }));

export const RANGE = plain("Range", "range", { cell: pool => h("span", { class: "id long" }, pool.range) });

/** @type {T.Column[]} */
export const SUBNETS6 = [
  plain("Prefix", "prefix", { cell: subnet => longLink(subnetHref(subnet.prefix, subnet.vpn), subnet.prefix) }), ...SUBNETS.filter(({ head }) => ["Name", "VLAN", "VPN (VRF)", "Labels", "Note"].includes(head)),
  plain("Prefix pools", "prefix_pools", { classes: "wide any" }), figure("Leased addresses", "leased"), { ...FREE, classes: "n wide" },
];

/** @type {T.Column[]} */
const PREFIX_POOLS = [
  plain("Name", "name", { classes: "any", cell: pool => h("a", { href: poolHref(pool.name) }, pool.name) }), plain("Prefix", "prefix", { cell: pool => h("span", { class: "id long" }, pool.prefix) }), plain("VPN (VRF)", "vpn"),
  { head: "Length", classes: "n", value: pool => `/${pool.length}` }, IN_USE, figure("Delegated", "leased", "n wide"), figure("Waiting", "waiting"), FREE,
];

/** @type {(pools: T.Json[]) => Element | false} */
export const waitingNote = pools => pools.some(pool => pool.waiting) && h("p", { class: "soft after" }, "Waiting prefixes overlap prefixes of another length. They become free when those have expired.");

/** @type {(pools: T.Json[]) => Element | false} */
export const prefixPools = pools => pools.length > 0 && h("div", {}, listOf({ label: "Prefix pools", heading: "Prefix pools", key: "pools", isBrief: true, columns: filled(PREFIX_POOLS, pools) }, pools), waitingNote(pools));

/** Reads the pools of both kinds. Returns a function that lists them, the fullest first, or null if there is none.
 * @param {T.View} view
 * @param {number} [size] rows on a page */
export async function allPools6(view, size) {
  const [subnets, pools] = await Promise.all([readSubnets6(view), readPrefixPools(view)]), label = "Free IPv6 addresses and prefixes";
  /** @type {T.Json[]} */
  const rows = [...pools.map(pool => ({ ...pool, range: pool.prefix, kind: `/${pool.length} prefixes`, href: poolHref(pool.name) })),
    ...subnets.flatMap(addressPools).map(pool => ({ ...pool, name: pool.name ?? pool.prefix, kind: "addresses", href: subnetHref(pool.prefix, pool.vpn) }))];
  rows.sort((one, other) => one.free / (one.size || 1) - other.free / (other.size || 1));
  const columns = filled([plain("Subnet or pool", "name", { classes: "any", cell: pool => h("a", { href: pool.href }, pool.name) }), plain("VPN (VRF)", "vpn"), { ...RANGE, classes: "wide" },
    plain("Kind", "kind", { classes: "wide" }), IN_USE, figure("Leased", "leased"), figure("Waiting", "waiting", "n wide"), FREE], rows);
  return rows.length ? () => listOf({ label, heading: label, key: "pools6", isBrief: true, size, columns }, rows) : null;
}
