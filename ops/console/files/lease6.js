/* The page of an IPv6 address or a delegated prefix, and the search for one. */

/** @import * as T from "./types.js" */
import { contains6 } from "./addresses.js";
import { call, get, hostRights, mayIn, path, reader } from "./api.js";
import { KEYS, hostHref, reservedFor, subnetHref } from "./columns.js";
import { attempt, vacate } from "./deeds.js";
import { ask, code, facts, h, show } from "./dom.js";
import { families, lease6Table } from "./families.js";
import { exchanges, past, remember, searchForm, searchHref, waitNote } from "./find.js";
import { poolHref, readSubnets6 } from "./pools6.js";
import { digits, reserve } from "./reserve.js";
import { count, duration, time } from "./words.js";

/** The most leases or history records that are read. */
const LIMIT = 10_000;

/** Finds the lease around an address or a prefix, or else the subnet or the leases inside it.
 * @param {T.View} view
 * @param {string} ip in canonical form */
export async function find6(view, ip) {
  /** @type {(query: T.Json) => Promise<{items: T.Json[], next: ?string}>} */
  const leases = query => get(path("v1/leases6", { ...query, limit: LIMIT }), view);
  let found = await leases({ ip });
  // Several VPNs may have an address. Then all of them are listed.
  let isList = new Set(found.items.map(lease => lease.vpn)).size > 1;
  if (ip.includes("/") && found.items.every(lease => lease.state === "free")) {
    const subnets = (await get("v1/subnets6", view)).items.filter((/** @type {T.Json} */ subnet) => subnet.prefix === ip);
    if (subnets.length === 1) return location.replace(subnetHref(ip, subnets[0].vpn));
    const inside = await leases({ subnet: ip, state: "active" });
    if (inside.items.length) [found, isList] = [inside, true];
  }
  if (!isList) return showLease6(view, ip, found.items[0]?.vpn ?? null, ip);
  const result = `${found.next ? "More than " : ""}${count(found.items.length, "lease")}`;
  remember(ip, result);
  show(view.region, searchForm(ip), h("h1", {}, `${result} for “${ip}”`), lease6Table(found.items));
}

/** @param {T.View} view */
export function lease6(view) {
  const ip = view.parameters.get("ip") ?? "";
  return showLease6(view, ip, view.parameters.get("vpn"), ip);
}

/** @type {(view: T.View, ip: string, vpn: ?string, typed: string) => Promise<void>} */
export async function showLease6(view, ip, vpn, typed) {
  const [known, subscriber, history, mayChange] = await Promise.all([
    get(path("v1/leases6", { ip, vpn: vpn ?? "" }), view), get(path("v1/subscribers", { ip, vpn }), view), get(path("v1/history6", { ip, vpn, limit: LIMIT }), view), hostRights(view)]);
  /** Free prefixes of former lengths may lie around the one that is in use.
   * @type {T.Json | undefined} */
  const lease = known.items.sort((/** @type {T.Json} */ one, /** @type {T.Json} */ other) => Number(one.state === "free") - Number(other.state === "free") || other.starts - one.starts)[0];
  const [why, why6, subnet] = await Promise.all([
    subscriber.leases[0] || lease?.mac ? get(path("v1/why", { mac: lease?.mac ?? subscriber.leases[0].mac }), view) : null,
    get(path("v1/why6", lease?.duid ? { duid: lease.duid } : { ip: ip.split("/")[0] }), view),
    (!lease || reader.label) ? readSubnets6(view).then(all => all.find(one => one.vpn === vpn && (lease ? one.prefix === lease.subnet : contains6(one.prefix, ip)))) : null,
  ]);
  const prefix = lease?.prefix ?? ip, name = lease?.hostname_text ?? lease?.mac ?? lease?.duid, isActive = lease?.state === "active";
  /** @type {T.Json[]} */
  const hosts = subscriber.hosts;
  // The host for which it is reserved need not be the client that has it.
  const owner = hosts.find(one => reservedFor({ ipv6: one.ipv6 }).some(reserved => contains6(reserved, prefix))), host = lease && hosts.find(one => isClient(one, lease));
  const canChangeHost = host ? mayChange(host) : !reader.label;
  const hostFacts = [["Host", hostLink(host)], ["Reserved for", hostLink(owner)]], canChange = mayIn("operate", subnet);
  const again = () => showLease6(view, ip, vpn, typed);
  const release = async () => {
    const text = h("p", {}, `${name} loses its lease, but gets it back if it renews; to stop that, block it. No other client gets it before the lease would have expired.`);
    const isYes = await ask({ question: `Release ${prefix}?`, deed: "Release", text, confirmed: null });
    if (isYes && await attempt(() => call("DELETE", path(`v1/leases6/${encodeURIComponent(prefix)}`, { vpn })), `${prefix} is released.`) !== null) await again();
  };
  view.title(prefix);
  remember(typed, isActive ? `${name} has ${prefix}` : "in use by nobody");
  show(view.region, searchForm(typed),
    h("div", { class: "head" },
      h("div", {}, h("h1", {}, prefix), h("p", {}, isActive ? `${lease.kind === "prefix" ? "Delegated to" : "In use by"} ${name} until ${time(lease.expires)}, for ${duration(lease.remaining)} more.`
        : lease ? `In use by nobody. ${name} had it last; the lease was ${lease.state} ${time(lease.starts)}.` : "No client has a lease of it.")),
      canChange && h("div", { class: "row" },
        !isActive && !owner && !reader.label && (subnet || lease || ip.includes("/")) && button(`#${path("host", { [prefix.includes("/") ? "prefix" : "address6"]: prefix, vpn })}`, "Reserve for a device"),
        (owner?.mac || owner?.ipv6.duid) && (!isActive || owner === host) && mayChange(owner) && button(`#${path("device", { host: owner.name, mac: lease?.mac, duid: lease?.duid })}`, "Replace the device"),
        lease && [
          isActive && !owner && lease.subnet && canChangeHost && h("button", { onclick: async () => await reserve(lease, host) && again() }, "Reserve…"),
          canChangeHost && (host ? button(hostHref(host.name), "Change its host") : button(newHost(lease), "Make it a host")),
          isActive && h("button", { onclick: release }, "Release…"),
          (isActive || lease.wait?.prefix) && h("button", { onclick: async () => await vacate(lease) && again() }, "Free it now…"),
          !host && canChangeHost && button(newHost(lease, true), "Block")])),
    !canChange && reader.label && lease && h("p", { class: "note" }, `Its subnet does not have the label ${reader.label}, so you cannot change anything here.`),
    lease?.wait && waitNote(lease.wait),
    lease ? details(lease, hostFacts) : facts(["Subnet", subnet && h("a", { href: subnetHref(subnet.prefix, vpn) }, subnet.prefix)], ...hostFacts),
    lease && lease.state !== "free" && families(subscriber),
    past(view, ip, vpn, history, view.parameters.get("at")),
    exchanges(why6, false, true), exchanges(why));
}

/** True if a host has a key of the lease's client.
 * @type {(host: T.Json, lease: T.Json) => boolean} */
const isClient = (host, lease) => host.ipv6?.duid?.map(digits).includes(lease.duid) || KEYS.some(([key]) => host[key]?.includes(lease[key.replace("-", "_")]));

/** @type {(host?: T.Json) => any} */
const hostLink = host => host && h("a", { href: hostHref(host.name) }, host.name);

/** @type {(href: string, text: string) => Element} */
const button = (href, text) => h("a", { class: "button", href }, text);

/** A host is known by its MAC if possible, because a new system has another DUID.
 * @type {(lease: T.Json, blocked?: boolean) => string} */
const newHost = ({ mac, duid, vpn, hostname_text, kind, prefix, state }, blocked) =>
  `#${path("host", { mac, duid: !mac && duid, vpn, hostname: hostname_text, [kind === "prefix" ? "prefix" : "address6"]: !blocked && state === "active" && prefix, blocked: blocked && "yes" })}`;

/** @type {(lease: T.Json, hostFacts: any[]) => Element} */
const details = (lease, hostFacts) => h("div", { class: "two even" },
  facts(["DUID", code(lease.duid)], ["IAID", String(lease.iaid)], ["MAC", lease.mac ? code(lease.mac) : "unknown"], ["Host name", lease.hostname_text], ["Since", time(lease.starts)],
    ["Last message", time(lease.cltt)], ["Preferred until", lease.state === "active" && time(lease.preferred_until)], ...hostFacts),
  facts(["Subnet", lease.subnet && h("a", { href: subnetHref(lease.subnet, lease.vpn) }, lease.subnet)], ["Prefix pool", lease.prefix_pool && h("a", { href: poolHref(lease.prefix_pool) }, lease.prefix_pool)], ["VPN (VRF)", lease.vpn],
    ["Link address", lease.link_address && code(lease.link_address)], ["Remote ID", lease.remote_id && h("a", { class: "id", href: searchHref(lease.remote_id) }, lease.remote_id)],
    ["Interface ID", lease.circuit_id && code(lease.circuit_id)], ["Subscriber ID", lease.subscriber_id && code(lease.subscriber_id)]));
