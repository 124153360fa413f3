/* The columns of leases, hosts and subnets, and the searches that fill them. */

/** @import * as T from "./types.js" */
import { get, path } from "./api.js";
import { code, h } from "./dom.js";
import { List, timeColumn } from "./list.js";
import { number, time } from "./words.js";

/** The keys by which a host is known: name in the API, and for people. */
export const KEYS = [["mac", "MAC"], ["client-id", "Client ID"], ["remote-id", "Remote ID"], ["circuit-id", "Circuit ID"], ["subscriber-id", "Subscriber ID"], ["relay-id", "Relay ID"]];

/** @type {(prefix: string, vpn: ?string, part?: string) => string} */
export const subnetHref = (prefix, vpn, part) => `#${path(prefix.includes(":") ? "subnet6" : "subnet", { prefix, vpn, part })}`;
/** @type {(lease: T.Json) => string} */
export const leaseHref = ({ ip, vpn }) => `#${path("lease", { ip, vpn })}`;
/** @type {(name: string) => string} */
export const hostHref = name => `#${path("host", { name })}`;

/** @type {(head: string, key: string, more?: Partial<T.Column>) => T.Column} */
export const plain = (head, key, more) => ({ head, value: row => [row[key] ?? []].flat().join(" "), ...more });
/** @type {(head: string, key: string, classes?: string) => T.Column} */
export const figure = (head, key, classes = "n") => ({ head, classes, value: row => row[key], cell: row => row[key] == null ? "" : number(row[key]) });
/** @type {(vpn: ?string) => any} */
const inVpn = vpn => vpn && h("span", { class: "soft" }, ` VPN ${vpn}`);

export const EXPIRES = timeColumn("Expires", lease => lease.expires, { classes: "n when", order: "expires", cell: lease => lease.state === "active" ? time(lease.expires) : h("span", { class: "soft" }, lease.state) });

/** @type {T.Column[]} */
export const LEASES = [
  plain("Address", "ip", { order: "ip", cell: lease => [h("a", { class: "id", href: leaseHref(lease) }, lease.ip), inVpn(lease.vpn), lease.reserved && h("span", { class: "soft wide" }, " reserved")] }),
  plain("Host name", "hostname_text", { order: "hostname", classes: "any", cell: lease => lease.hostname_text ?? h("span", { class: "id narrow" }, lease.mac) }),
  plain("MAC", "mac", { order: "mac", classes: "wide", cell: lease => code(lease.mac) }),
  plain("Maker", "maker", { order: "maker", classes: "wide any" }),
  plain("Vendor class", "vendor_class", { order: "vendor_class", classes: "wide any" }),
  EXPIRES,
];
const LEASE_FILE = [...LEASES, ...[["State", "state"], ["Subnet", "subnet"], ["VPN", "vpn"], ["Host", "host"], ["Client ID", "client_id"], ["Relay agent", "giaddr"], ["Circuit ID", "circuit_id"], ["Remote ID", "remote_id"]].map(([head, key]) => plain(head, key))];

/** The addresses and prefixes of a host, in both families.
 * @type {(host: T.Json) => string[]} */
export const reservedFor = host => [host.address, host.ipv6?.address, host.ipv6?.prefix].flatMap(values => values ?? []);
/** @type {(addresses: string[]) => any} */
export const addressCells = addresses => addresses.map(one => [h("span", { class: one.includes(":") ? "id long" : "id" }, one), " "]);

/** @type {T.Column[]} */
export const HOSTS = [
  plain("Name", "name", { order: "name", classes: "any", cell: host => h("a", { href: hostHref(host.name) }, host.name) }),
  { head: "Identified by", order: "key", classes: "wide", cell: host => [...KEYS, ["duid", "DUID"]].map(([key, name]) => (host[key] ?? host.ipv6?.[key] ?? []).map((/** @type {string} */ value) => [key !== "mac" && `${name} `, code(value), " "])) },
  { head: "Address", order: "address", cell: host => host.blocked ? h("b", {}, "blocked") : reservedFor(host).length ? addressCells(reservedFor(host)) : code("any") },
  { head: "Boot file", order: "boot_file", classes: "wide any", value: host => host.boot?.file },
  plain("Class", "classes", { order: "class", classes: "wide" }),
  plain("Note", "note", { order: "note", classes: "wide any" }),
];

/** Writes a value as `leasehold host export` does, so that the file can be imported again.
 * @param {any} value */
function hostCell(value) {
  const isWords = Array.isArray(value) && !value.some(item => /\s|^\["/.test(item));
  return value == null ? "" : isWords ? value.join(" ") : typeof value === "object" ? JSON.stringify(value) : String(value);
}

/** @type {T.Column[]} */
export const HOST_FILE = ["name", "vpn", "subnet", ...KEYS.map(([key]) => key), "address", "hostname", "boot.next_server", "boot.server_name", "boot.file", "options", "classes", "blocked", "note", "lease", "boot.script", "boot.without", "labels"]
  .map(head => ({ head, value: (/** @type {T.Json} */ host) => hostCell(head.split(".").reduce((part, key) => part?.[key], host)) }))
  .concat({ head: "duid", value: host => hostCell(host.ipv6?.duid?.map((/** @type {string} */ duid) => duid.replace(/..(?!$)/g, "$&:"))) })
  .concat(["address6", "prefix", "options6", "subnet6", "lease6"].map(head => ({ head, value: host => hostCell(host.ipv6?.[head.replace("6", "")]) })));

/** @type {(row: T.Json) => ?number} */
const percent = ({ size, free }) => size ? Math.floor((size - free) / size * 100) : null;
/** @type {T.Column} */
export const IN_USE = { head: "In use, %", classes: "wide t", value: percent, cell: row => row.size > 0 && [h("meter", { max: row.size, value: row.size - row.free, "aria-label": "In use" }), percent(row)] };
/** @type {T.Column} */
export const FREE = { ...figure("Free", "free"), cell: ({ size, free }) => size && !free ? h("span", { class: "bad" }, "full") : number(free) };

/** @type {T.Column[]} */
export const SUBNETS = [
  plain("Prefix", "prefix", { cell: subnet => h("a", { class: "id", href: subnetHref(subnet.prefix, subnet.vpn) }, subnet.prefix) }),
  { head: "Name", classes: "any", value: subnet => subnet.name ?? subnet.network },
  { head: "VLAN", classes: "n wide", value: subnet => subnet.vlan },
  plain("VPN (VRF)", "vpn"), plain("Labels", "labels", { classes: "wide any" }), plain("Note", "note", { classes: "wide any" }),
  figure("Pool size", "size", "n wide"), IN_USE,
  FREE,
];

/** @type {T.Column[]} */
export const POOL_FILE = [
  plain("Subnet", "subnet"), { head: "Name", value: pool => pool.name ?? pool.network }, plain("VPN (VRF)", "vpn"), plain("Range", "range"), figure("Size", "size"), IN_USE,
  figure("Free", "free"), figure("Growth a day", "growth"), timeColumn("Runs out", pool => pool.full_at),
];

/** Leaves out the columns that no row fills.
 * @type {(columns: T.Column[], rows: T.Json[]) => T.Column[]} */
export const filled = (columns, rows) => columns.filter(({ value }) => !value || rows.some(row => (value(row) ?? "") !== ""));

/** @type {(kind: string, view: T.View, scope: T.Json, query: T.Json) => Promise<T.Json>} */
const search = (kind, view, scope, query) => get(path(`v1/search/${kind}`, { ...scope, ...query, text: [scope.text, query.text].filter(Boolean).join(" ") }), view);

/** The leases within a scope, which has parameters of the search.
 * @type {(view: T.View, scope: T.Json, more?: Partial<T.ListSpec>) => List} */
export const leaseList = (view, scope, more) => new List({
  label: "Leases", key: "leases", columns: LEASES, file: LEASE_FILE, hint: "address, name, MAC or vendor", empty: "No lease.",
  kinds: scope.text ? undefined : [["", "Active"], ["all", "All states"]],
  load: ({ kind, ...query }) => search("leases", view, scope, { ...query, active: !kind && !scope.text }), ...more,
});

/** @type {(view: T.View, scope: T.Json, more?: Partial<T.ListSpec>) => List} */
export const hostList = (view, scope, more) => new List({
  label: "Hosts", key: "hosts", columns: HOSTS, file: HOST_FILE, hint: "name, MAC, address or note", empty: "No host.",
  load: query => search("hosts", view, scope, query), ...more,
});
