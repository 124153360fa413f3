/* Lists of IPv6 leases and hosts, and the leases of one subscriber in both families. */

/** @import * as T from "./types.js" */
import { contains6, ipv6Of } from "./addresses.js";
import { get, path } from "./api.js";
import { EXPIRES, HOSTS, HOST_FILE, filled, leaseHref, plain, reservedFor } from "./columns.js";
import { code, h } from "./dom.js";
import { List, listOf, timeColumn } from "./list.js";

/** The browser sorts and filters up to so many leases. */
const SORTED_MAX = 2000;
const HOSTS_PAGE = 10_000;

/** @type {(lease: T.Json) => string} */
export const lease6Href = ({ prefix, vpn }) => `#${path("lease6", { ip: prefix, vpn })}`;

/** Lets a narrow screen break an IPv6 address or a DUID.
 * @type {(href: string, text: string) => Element} */
export const longLink = (href, text) => h("a", { class: "id long", href }, text);

const ADDRESS = plain("Address", "ip", { cell: lease => h("a", { class: "id", href: leaseHref(lease) }, lease.ip) });
const PREFIX = plain("Address or prefix", "prefix", { cell: lease => longLink(lease6Href(lease), lease.prefix) });
const VPN = plain("VPN (VRF)", "vpn"), END = { ...EXPIRES, order: undefined };
const TIMES = [timeColumn("From", item => item.begin), timeColumn("To", item => item.end)];

/** @type {T.Column[]} */
export const LEASES6 = [
  PREFIX, VPN, plain("Host name", "hostname_text", { classes: "wide any" }), plain("MAC", "mac", { classes: "wide", cell: lease => lease.mac && code(lease.mac) }),
  plain("DUID", "duid", { classes: "wide", cell: lease => h("span", { class: "id long" }, lease.duid) }), plain("Remote ID", "remote_id", { classes: "wide any" }), END,
];
const LEASE6_FILE = [...LEASES6, ...[["State", "state"], ["Subnet", "subnet"], ["Prefix pool", "prefix_pool"], ["IAID", "iaid"], ["Link address", "link_address"], ["Interface ID", "circuit_id"]].map(([head, key]) => plain(head, key))];

/** @type {(label: string, key: string, columns: T.Column[], rows: T.Json[]) => Element} */
const brief = (label, key, columns, rows) => listOf({ label, heading: label, key, isBrief: true, size: 10, empty: "No lease.", columns: filled(columns, rows) }, rows);

/** @type {(history: T.Json[]) => Element | false} */
export const earlier6 = history => history.length > 0 && brief("Earlier IPv6 leases", "past6", [PREFIX, VPN, ...TIMES], history);

/** @type {(leases: T.Json[]) => Element} */
export const lease6Table = leases => listOf({ label: "IPv6 leases", heading: "IPv6 leases", key: "leases6", size: 25, empty: "No lease.", columns: filled(LEASES6, leases), file: LEASE6_FILE }, leases);

/** Returns the parameter of `/v1/leases6` for the text of a filter.
 * @param {string} text */
function filter6(text) {
  const digits = text.replace(/[\s:.-]/g, "");
  if (ipv6Of(text)) return { ip: ipv6Of(text) };
  return !/^([0-9a-f]{2}){6,}$/i.test(digits) ? { hostname: text } : digits.length === 12 ? { mac: text } : { duid: digits };
}

/** The leases within a scope, which has parameters of `/v1/leases6`. That call neither sorts nor searches for words.
 * @type {(view: T.View, scope: T.Json, more?: Partial<T.ListSpec>) => List} */
export function lease6List(view, scope, more) {
  /** @type {(query: T.Json) => Promise<T.Json>} */
  const load = async query => {
    const read = (/** @type {T.Json} */ part) => get(path("v1/leases6", { ...scope, state: !query.kind && "active", ...part }), view);
    const { items, next } = await read({ limit: SORTED_MAX });
    spec.columns = next ? LEASES6 : filled(LEASES6, items).map(column => ({ ...column, order: column.head }));
    return next ? read({ ...query.text && filter6(query.text), after: query.after, limit: query.limit }) : new List(spec, items).select(query);
  };
  /** @type {T.ListSpec} */
  const spec = { label: "IPv6 leases", key: "leases6", columns: LEASES6, file: LEASE6_FILE, hint: "address, name, MAC or DUID", empty: "No lease.", kinds: [["", "Active"], ["all", "All states"]], load, ...more };
  return new List(spec);
}

/** Lists the hosts with an address or a delegated prefix inside `prefix`.
 * @type {(view: T.View, prefix: string, vpn: ?string) => Promise<Element>} */
export async function hostsInside(view, prefix, vpn) {
  // The member compares texts, so it gets the groups with which each of these addresses begins.
  const search = prefix.split(/::|:0:/)[0].split(":").slice(0, Number(prefix.split("/")[1]) >> 4).join(":"), hosts = [];
  /** @type {(host: T.Json) => boolean} */
  const isInside = host => (host.vpn ?? null) === vpn && reservedFor({ ipv6: host.ipv6 }).some(one => contains6(prefix, one));
  /** @type {T.Json} */
  let page = {};
  do {
    page = await get(path("v1/hosts", { search, after: page.next, limit: HOSTS_PAGE }), view);
    hosts.push(...page.items.filter(isInside));
  } while (page.next);
  return listOf({ label: "Hosts", heading: "Hosts", key: "hosts", size: 25, empty: "No host.", columns: HOSTS, file: HOST_FILE }, hosts);
}

/** Shows an answer of `/v1/subscribers`.
 * @param {T.Json} subscriber */
export const families = ({ leases, leases6, history, history6, truncated }) => h("div", { class: "two even" },
  h("div", { class: "side" }, brief("IPv4", "ipv4", [ADDRESS, VPN, END], leases), history.length > 0 && brief("Earlier IPv4 leases", "past4", [ADDRESS, VPN, ...TIMES], history)),
  h("div", { class: "side" }, brief("IPv6", "ipv6", [PREFIX, VPN, END], leases6), earlier6(history6)),
  truncated && h("p", { class: "soft" }, "This client has more leases. ", h("code", {}, "leasehold lease history"), " lists all."));
