/* IPv6 subnets, prefix pools and leases: their lists, and the page of one subnet. */

/** @import * as T from "./types.js" */
import { get, reader } from "./api.js";
import { FREE, figure, filled } from "./columns.js";
import { goTo } from "./deeds.js";
import { done, h, show } from "./dom.js";
import { hostsInside, lease6List } from "./families.js";
import { listOf } from "./list.js";
import { OPTIONS6 } from "./options6.js";
import { RANGE, SUBNETS6, addressPools, prefixPools, readPrefixPools, readSubnets6 } from "./pools6.js";
import { subnetForm, subnetPath } from "./subnet_form.js";
import { heading, reservations, top } from "./subnets.js";

/** Lists are read again after this time, in seconds. */
const REFRESH = 30;

/** @param {T.View} view */
export async function subnets6(view) {
  view.title("IPv6 subnets");
  view.every(REFRESH, async () => {
    const [rows, pools] = await Promise.all([readSubnets6(view), readPrefixPools(view)]);
    show(view.region, top("subnets6", "IPv6 subnets"), listOf({ label: "IPv6 subnets", columns: filled(SUBNETS6, rows), hint: "prefix, name, VLAN or label", empty: "No IPv6 subnet yet." }, rows), prefixPools(pools));
  });
}

/** @param {T.View} view */
export async function leases6(view) {
  view.title("IPv6 leases");
  const list = lease6List(view, {});
  show(view.region, top("leases6", "IPv6 leases"), list.node());
  await list.refresh();
}

/** Shows a subnet, or the form of a new one.
 * @param {T.View} view */
export async function subnet6(view) {
  const [prefix, vpn] = ["prefix", "vpn"].map(key => view.parameters.get(key)), back = () => h("a", { href: "#subnets6" }, "IPv6 subnets");
  const context = { view, vpn, isIpv6: true, names: OPTIONS6, globals: (await get("v1/options6", view)).items };
  const [head, use, settings, hosts, reserved] = ["head", "side", "", "", ""].map(name => h("div", { class: name }));
  view.title(prefix ?? "Add an IPv6 subnet");
  if (!prefix) {
    show(head, h("div", {}, back(), h("h1", {}, "Add an IPv6 subnet")));
    subnetForm(settings, { ...context, saved: (_, ...message) => goTo("subnets6", ...message) }, reader.label ? { labels: [reader.label] } : {});
    view.region.append(head, settings);
    return settings.querySelector("input")?.focus();
  }
  const find = async () => (await readSubnets6(view)).find(one => one.prefix === prefix && one.vpn === vpn);
  if (!await find()) return show(view.region, h("div", {}, back(), h("h1", {}, `There is no subnet ${prefix}`)));
  const leases = lease6List(view, { subnet: prefix, vpn: vpn ?? "" }, { heading: "IPv6 leases", size: 25 });
  const drawFigures = async () => {
    const [found, pools] = await Promise.all([find(), readPrefixPools(view), leases.refresh()]);
    if (!found) return;
    show(head, heading(found));
    show(use, listOf({ label: "Address pools", heading: "Address pools", key: "ranges", isBrief: true, columns: [RANGE, figure("Leased", "leased"), FREE] }, addressPools(found)),
      prefixPools(pools.filter(pool => found.prefix_pools?.includes(pool.name))));
  };
  const drawSettings = async () => {
    const entry = await get(subnetPath({ prefix, vpn }), view);
    subnetForm(settings, { ...context, saved }, entry);
    show(reserved, reservations(entry));
  };
  /** @type {(entry: T.Json, ...message: any[]) => Promise<void>} */
  const saved = (_, ...message) => drawFigures().then(drawSettings).finally(() => done(...message));
  view.region.append(head, h("div", { class: "two" }, use, settings), leases.node(), hosts, reserved);
  view.every(REFRESH, drawFigures);
  await drawSettings();
  show(hosts, await hostsInside(view, prefix, vpn));
}
