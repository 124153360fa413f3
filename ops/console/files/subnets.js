/* Subnets: the lists of subnets, pools and leases, and the page of one subnet. */

/** @import * as T from "./types.js" */
import { get, may, mayIn, path, reader } from "./api.js";
import { chart } from "./chart.js";
import { IN_USE, KEYS, POOL_FILE, SUBNETS, addressCells, figure, filled, hostList, leaseList, plain, subnetHref } from "./columns.js";
import { goTo } from "./deeds.js";
import { code, done, h, show } from "./dom.js";
import { listOf, timeColumn } from "./list.js";
import { addressMap } from "./map.js";
import { valueText } from "./options.js";
import { subnetForm, subnetPath } from "./subnet_form.js";
import { day, now, number } from "./words.js";

/** Lists are read again after this time, in seconds. */
const REFRESH = 30;
const HOUR = 3600, DAY = 86_400, YEARS_AHEAD = 10;
const POOLS_MAX = 10_000;
const TABS = [["subnets", "Subnets"], ["pools", "Pools"], ["leases", "Leases"], ["subnets6", "IPv6"], ["leases6", "IPv6 leases"]];

/** @type {(current: string, title: string) => any} */
export const top = (current, title) => [
  h("div", { class: "head" }, h("div", {}, h("h1", {}, title)), may("network") && h("div", { class: "row" },
    current.endsWith("6") && !reader.label && h("a", { class: "button", href: "#prefix-pool" }, "Add a prefix pool"),
    h("a", { class: "button primary", href: current.endsWith("6") ? "#subnet6" : "#add-subnet" }, "Add a subnet"))),
  h("div", { class: "tabs" }, TABS.map(([name, text]) => h("a", { href: `#${name}`, "aria-current": name === current && "page" }, text))),
];

/** @param {T.View} view */
export async function subnets(view) {
  view.title("Subnets");
  view.every(REFRESH, async () => {
    const { items } = await get("v1/search/subnets", view);
    show(view.region, top("subnets", "Subnets"), listOf({ label: "Subnets", columns: filled(SUBNETS, items), file: SUBNETS, hint: "prefix, name, VLAN or label", empty: "No IPv4 subnet yet." }, items));
  });
}

/** @param {T.View} view */
export async function pools(view) {
  view.title("Pools");
  /** @type {T.Column[]} */
  const columns = [plain("Subnet", "subnet", { cell: pool => h("a", { class: "id", href: subnetHref(pool.subnet, pool.vpn) }, pool.subnet) }), { head: "Name", classes: "any", value: pool => pool.name ?? pool.network }, plain("VPN (VRF)", "vpn"),
    plain("Range", "range", { classes: "wide", cell: pool => code(pool.range) }), IN_USE, figure("Free", "free"), figure("Growth a day", "growth", "n wide"), timeColumn("Runs out", pool => pool.full_at, { classes: "n wide", cell: pool => pool.full_at && day(pool.full_at) })];
  view.every(REFRESH, async () => {
    const { items, total } = await get(path("v1/pools", { limit: POOLS_MAX }), view), pools6 = await (await import("./pools6.js")).allPools6(view);
    show(view.region, top("pools", "Pools"), listOf({ label: "Pools", columns: filled(columns, items), file: POOL_FILE, empty: "No IPv4 pool yet." }, items),
      total > items.length && h("p", { class: "soft" }, `Of ${number(total)} pools, these run out first.`), pools6?.());
  });
}

/** @param {T.View} view */
export async function leases(view) {
  view.title("Leases");
  const list = leaseList(view, {}, { key: undefined });
  show(view.region, top("leases", "Leases"), list.node());
  // Each reading scans all leases, so it is not repeated.
  await list.refresh();
}

/** @param {T.View} view */
async function optionsOf(view) {
  const [names, globals] = await Promise.all([get("v1/option-names", view), get("v1/options", view)]);
  return { view, names: names.items, globals: globals.items };
}

/** @param {T.View} view */
export async function addSubnet(view) {
  view.title("Add a subnet");
  const region = h("div", {});
  /** @type {(entry: T.Json, ...message: any[]) => void} */
  const saved = (entry, ...message) => goTo(subnetHref(entry.prefix, entry.vpn), ...message);
  subnetForm(region, { ...await optionsOf(view), saved }, reader.label ? { labels: [reader.label] } : {});
  view.region.append(h("div", { class: "head" }, h("div", {}, h("a", { href: "#subnets" }, "Subnets"), h("h1", {}, "Add a subnet"))), region);
  region.querySelector("input")?.focus();
}

/** @type {(subnet: T.Json) => string} */
const about = subnet => [subnet.name && subnet.prefix, subnet.vlan && `VLAN ${subnet.vlan}`, subnet.vpn && `VPN (VRF) ${subnet.vpn}`, subnet.network && `shared network ${subnet.network}`, subnet.labels?.join(", "), subnet.note].filter(Boolean).join(" · ");

/** @param {T.Json} subnet */
export function heading(subnet) {
  const isIpv6 = subnet.prefix.includes(":"), addHost = `#${path("host", { subnet: !isIpv6 && subnet.prefix, ipv6: isIpv6, vpn: subnet.vpn })}`;
  return [h("div", {}, isIpv6 ? h("a", { href: "#subnets6" }, "IPv6 subnets") : h("a", { href: "#subnets" }, "Subnets"), h("h1", {}, subnet.name ?? subnet.prefix), h("p", {}, about(subnet))),
    h("div", { class: "row" }, mayIn("operate", subnet) && !(isIpv6 && reader.label) && h("a", { class: "button", href: addHost }, "Add a host"), may("admin") && h("a", { class: "button", href: `#${path("network", { prefix: subnet.prefix })}` }, "Edit as TOML"))];
}

/** @param {T.Json} entry the settings of a subnet */
export function reservations(entry) {
  const key = (/** @type {T.Json} */ row) => [...KEYS, ["duid", "DUID"], ["match", "Expression"]].map(([name, text]) => [text, valueText(row[name] ?? row[name.replace("-", "_")])]).filter(([, value]) => value).flat().join(" ");
  const columns = [{ head: "Address", cell: (/** @type {T.Json} */ row) => addressCells([row.address, row.prefix].filter(Boolean)) }, { head: "Identified by", classes: "any", value: key }, plain("Host name", "hostname", { classes: "wide" })];
  return entry.reservation && listOf({ label: "Reservations", heading: "Reservations in network.toml", key: "reserved", isBrief: true, columns, size: 25 }, entry.reservation);
}

/** @param {T.Json} subnet */
function trend({ size, free, growth, day: hours }) {
  if (!size) return h("p", { class: "soft" }, "It has no pool, so only clients with a reservation get an address.");
  const points = [...hours, free].map((value, at) => ({ at: now() - (hours.length - at) * HOUR, value })), days = growth > 0 ? free / growth : Infinity;
  const forecast = growth == null ? "Its growth is known after a day." : days < YEARS_AHEAD * 365 ? `At ${number(growth)} more a day, it runs out on ${day(now() + days * DAY)}.` : "Its use does not grow.";
  return [points.length > 1 ? chart("Free addresses, last day", points, number) : h("h2", {}, "Free addresses"), h("p", { class: free ? "soft" : "bad" }, free ? `${number(free)} of ${number(size)} are free. ${forecast}` : "No address is free.")];
}

/** @param {T.View} view */
export async function subnet(view) {
  const [prefix, vpn, part] = ["prefix", "vpn", "part"].map(key => view.parameters.get(key));
  const scope = { subnet: part ?? prefix, vpn: vpn ?? "" };
  const find = async () => (await get(path("v1/search/subnets", { prefix, vpn: scope.vpn }), view)).items.find((/** @type {T.Json} */ one) => one.prefix === prefix);
  let found = await find();
  view.title(found?.name ?? prefix ?? "Subnet");
  if (!found) return show(view.region, h("div", {}, h("a", { href: "#subnets" }, "Subnets"), h("h1", {}, `There is no subnet ${prefix}`)));
  const [head, map, course, settings, reserved] = ["head", "stack", "stack", "", ""].map(name => h("div", { class: name }));
  const where = part ? ` in ${part}` : "", lists = [leaseList(view, scope, { heading: `Leases${where}`, size: 25 }), hostList(view, scope, { heading: `Hosts${where}`, size: 25 })];
  show(head, heading(found));
  view.region.append(head, h("div", { class: "two" }, h("div", { class: "side" }, map, course), settings), ...lists.map(list => list.node()), reserved);
  const drawMap = async () => {
    const cells = await get(path("v1/address-map", { prefix: scope.subnet, vpn }), view);
    show(map, h("h2", {}, `Addresses${where} `, part && h("a", { href: subnetHref(found.prefix, vpn) }, "Whole subnet")), addressMap(cells, found));
  };
  const drawFigures = async () => {
    found = await find() ?? found;
    show(head, heading(found));
    show(course, trend(found));
  };
  const drawSettings = async () => {
    const [entry, context] = await Promise.all([get(subnetPath(found), view), optionsOf(view)]);
    subnetForm(settings, { ...context, vpn, lease: found.lease, saved }, entry);
    show(reserved, reservations(entry));
  };
  /** @type {(entry: T.Json, ...message: any[]) => Promise<void>} */
  const saved = async (_, ...message) => {
    await drawFigures().then(drawSettings).finally(() => done(...message));
  };
  view.every(REFRESH, () => Promise.all([drawMap(), drawFigures(), ...lists.map(list => list.refresh())]));
  await drawSettings();
}
