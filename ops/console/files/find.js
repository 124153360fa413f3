/* Find: who is this client, who had this address, and why does a client get none? */

import { ipv6Of, prefixOf } from "./addresses.js";
import { call, get, hostRights, mayIn, path, reader } from "./api.js";
import { HOSTS, HOST_FILE, KEYS, LEASES, SUBNETS, figure, filled, hostHref, hostList, leaseHref, leaseList, plain, subnetHref } from "./columns.js";
import { attempt, vacate } from "./deeds.js";
import { ask, code, facts, h, rich, show } from "./dom.js";
import { earlier6, families, lease6Href, lease6Table, longLink } from "./families.js";
import { listOf, timeColumn } from "./list.js";
import { SUBNETS6, prefixPools, readPrefixPools, readSubnets6 } from "./pools6.js";
import { reserve } from "./reserve.js";
import { count, duration, exactTime, now, number, sentence, time } from "./words.js";

/** The most leases on one page. */
const LIMIT = 100;
/** The most leases that are read for one key. */
const KEY_LIMIT = 10_000;
/** Holders of an address that are read, the oldest first, and how many of the newest are shown. */
const HISTORY = 10_000, HISTORY_SHOWN = 30;
/** Where the last searches are kept, and how many. */
const RECENT = "searches", RECENT_MAX = 8;

const recent = () => JSON.parse(localStorage.getItem(RECENT) ?? "[]");

export function remember(text, result) {
  const others = recent().filter(([known]) => known !== text);
  localStorage.setItem(RECENT, JSON.stringify([[text, result], ...others].slice(0, RECENT_MAX)));
}

export const searchHref = text => `#${path("find", { q: text })}`;

/** The field for everything by which a client can be found. */
export function searchForm(text) {
  const submit = event => {
    event.preventDefault();
    const typed = new FormData(event.target).get("q").trim();
    if (typed) location.hash = searchHref(typed);
  };
  return h("form", { class: "search", role: "search", onsubmit: submit, "data-key": "search" },
    h(text ? "b" : "h1", { class: "small" }, h("label", { for: "field-q" }, "Find a client")),
    h("div", { class: "row" }, h("input", { id: "field-q", name: "q", type: "search", autocomplete: "off", spellcheck: "false", value: text, "aria-describedby": "spelling" }), h("button", { class: "primary" }, "Find")),
    h("small", { id: "spelling" }, "An address, prefix, subnet, DUID, vendor, Remote ID or Circuit ID, or part of a MAC or host name. ", h("span", { class: "wide" }, "Ctrl K brings you here from every screen.")));
}

export async function find(view) {
  const text = view.parameters.get("q")?.trim() ?? "";
  view.title(text || "Find");
  if (!text) {
    const rows = recent().map(([typed, result]) => ({ typed, result }));
    const columns = [plain("Search", "typed", { classes: "any", cell: ({ typed }) => h("a", { href: searchHref(typed) }, typed) }), plain("Result", "result", { classes: "any" })];
    show(view.region, searchForm(""), h("p", {}, h("a", { href: "#unserved" }, "Clients that get no address")), rows.length > 0 && listOf({ label: "Recent searches", heading: "Recent searches", isBrief: true, columns }, rows));
    document.getElementById("field-q").focus({ preventScroll: true });
    return;
  }
  show(view.region, searchForm(text), h("p", { class: "soft" }, "Searching…"));
  if (ipv6Of(text)) return (await import("./lease6.js")).find6(view, ipv6Of(text));
  const address = prefixOf(`${text}/32`), prefix = (address ?? prefixOf(text))?.text, scope = prefix ? { subnet: prefix } : { text };
  const [{ items: subnets }, exact] = await Promise.all([get(path("v1/search/subnets", prefix ? { prefix } : { text }), view), prefix ? { leases: [], leases6: [], hosts: [] } : search(text, view)]);
  // Several VPNs may have an address. Then all of them are listed.
  if (address && subnets.length < 2) return showLease(view, text, subnets[0]?.vpn ?? null, text);
  const isExact = exact.leases.length + exact.leases6.length + exact.hosts.length > 0;
  const openSubnet = subnet => {
    remember(text, `subnet ${subnet.prefix}`);
    location.replace(subnetHref(subnet.prefix, subnet.vpn));
  };
  if (subnets.length === 1 && subnets[0].prefix === prefix) return openSubnet(subnets[0]);
  // A whole key is in an index. Parts need a scan.
  const lists = isExact ? [] : [leaseList(view, scope, { heading: "Leases" }), hostList(view, scope, { heading: "Hosts" })];
  await Promise.all(lists.map(list => list.refresh()));
  const [leases, hosts] = isExact ? [exact.leases, exact.hosts] : lists.map(list => list.page.items);
  const leases6 = isExact || prefix ? exact.leases6 : (await get(path("v1/leases6", { hostname: text, state: "active", limit: KEY_LIMIT }), view)).items;
  const [subnets6, pools6] = prefix ? [[], []] : (await Promise.all([readSubnets6(view), readPrefixPools(view)])).map(all => all.filter(one => hasWords(one, text)));
  const places = subnets.length + subnets6.length + pools6.length;
  const totals = [subnets.length, ...isExact ? [leases.length, hosts.length] : lists.map(list => list.page.total), leases6.length, subnets6.length, pools6.length], isFiltered = lists.some(list => list.query.text);
  // A host of this one client is linked there.
  const one = leases[0] ?? leases6.find(lease => lease.state === "active" && lease.kind === "prefix") ?? leases6[0];
  const isOne = one && totals[1] < 2 && hosts.every(host => host.mac?.includes(one.mac) || host.ipv6?.duid?.includes(one.duid))
    && leases6.every(lease => lease.vpn === one.vpn && (lease.duid === one.duid || (lease.mac && lease.mac === one.mac)));
  if (!isFiltered && !prefix && !places && isOne) return one.ip ? showLease(view, one.ip, one.vpn, text) : (await import("./lease6.js")).showLease6(view, one.prefix, one.vpn, text);
  if (!isFiltered && !prefix && places === 1 && !pools6.length && !leases.length && !leases6.length && !hosts.length) return openSubnet(subnets[0] ?? subnets6[0]);
  if (isFiltered || totals.some(Boolean)) {
    const found = ["subnet", "lease", "host", "IPv6 lease", "IPv6 subnet", "prefix pool"].map((noun, at) => totals[at] && count(totals[at], noun)).filter(Boolean).join(", ") || "Nothing";
    remember(text, found);
    return show(view.region, searchForm(text), h("h1", {}, `${found} for “${text}”`),
      subnets.length > 0 && listOf({ label: "Subnets", heading: "Subnets", key: "subnets", columns: filled(SUBNETS, subnets), size: 10 }, subnets),
      subnets6.length > 0 && listOf({ label: "IPv6 subnets", heading: "IPv6 subnets", key: "subnets6", columns: filled(SUBNETS6, subnets6), size: 10 }, subnets6), prefixPools(pools6),
      isExact ? [leases.length > 0 && leaseTable("Leases", leases), hosts.length > 0 && listOf({ label: "Hosts", heading: "Hosts", key: "hosts", columns: HOSTS, file: HOST_FILE }, hosts)]
        : lists.map(list => (list.page.total > 0 || list.query.text) && list.node()),
      leases6.length > 0 && lease6Table(leases6));
  }
  if (prefix) return show(view.region, searchForm(text), h("h1", {}, `No subnet has an address of ${prefix}`), h("p", {}, h("a", { href: "#subnets" }, "All subnets")));
  await showUnknown(view, text);
}

/** True if each word of a search is in the description of an IPv6 subnet or a prefix pool.
 * @type {(entry: import("./types.js").Json, text: string) => boolean} */
function hasWords({ prefix, name, network, vlan, vpn, labels, note }, text) {
  const about = [name, network, vlan && `vlan ${vlan}`, vpn, labels, note].join(" ").toLowerCase();
  return text.toLowerCase().split(/\s+/).every(word => about.includes(word) || (word.includes(":") && prefix.startsWith(word)));
}

/** The spellings under which the API may know what was typed, by parameter. */
function keys(text) {
  const digits = text.replace(/[\s:.-]/g, "").replace(/^0x/i, ""), isHex = /^([0-9a-f]{2}){2,}$/i.test(digits);
  const relay = ["remote_id", "circuit_id", "subscriber_id"].map(key => ({ [key]: text }));
  if (!isHex) return [...relay, { hostname: text }];
  // Many modems send their hardware address as remote-id.
  relay.push({ remote_id: `0x${digits}` }, { circuit_id: `0x${digits}` });
  return digits.length === 12 ? [{ mac: digits.replace(/..(?=.)/g, "$&:") }, ...relay] : [...relay, { hostname: text }, { client_id: digits }];
}

/** The same for DHCPv6, whose client identifier is the DUID. */
const keys6 = text => keys(text).filter(key => !key.hostname).map(key => key.client_id ? { duid: key.client_id } : key).filter(({ duid }) => !duid || /^(..){3,130}$/.test(duid));

const activeFirst = leases => [...leases.values()].sort((one, other) => (other.state === "active") - (one.state === "active"));

async function search(text, view) {
  const asked = keys(text).filter(key => !key.hostname);
  const pages = await Promise.all(asked.map(key => get(path("v1/leases", { ...key, limit: KEY_LIMIT }), view)));
  const leases = new Map();
  for (const lease of pages.flatMap(page => page.items)) leases.set(`${lease.vpn} ${lease.ip}`, lease);
  const pages6 = await Promise.all(keys6(text).map(key => get(path("v1/leases6", { ...key, limit: KEY_LIMIT }), view)));
  const leases6 = new Map(pages6.flatMap(page => page.items).map(lease => [`${lease.vpn} ${lease.prefix}`, lease]));
  const hostKeys = keys6(text).map(key => Object.fromEntries(Object.entries(key).map(([name, value]) => [name.replace("_", "-"), value])));
  const found = await Promise.all(hostKeys.map(key => get(path("v1/hosts", key), view)));
  const hosts = new Map(found.flatMap(page => page.items).map(host => [host.name, host]));
  return { leases: activeFirst(leases), leases6: activeFirst(leases6), hosts: [...hosts.values()] };
}

const leaseTable = (label, leases, size) => listOf({ label, heading: label, key: "leases", columns: filled(LEASES, leases), size }, leases);

export const lease = view => showLease(view, view.parameters.get("ip"), view.parameters.get("vpn"), view.parameters.get("ip"));

async function showLease(view, ip, vpn, typed) {
  const known = await get(path("v1/search/leases", { subnet: `${ip}/32`, vpn: vpn ?? "" }), view);
  const lease = known.items[0];
  view.title(ip);
  const moment = view.parameters.get("at");
  const [history, neighbours, hosts, why, owners, subnets, mayChange, subscriber, why6] = await Promise.all([
    get(path("v1/history", { ip, vpn, limit: HISTORY }), view),
    lease?.remote_id ? get(path("v1/leases", { remote_id: lease.remote_id, limit: KEY_LIMIT }), view) : null,
    lease?.mac ? get(path("v1/hosts", { mac: lease.mac }), view) : null,
    get(path("v1/why", lease ? { mac: lease.mac } : { ip }), view),
    get(path("v1/search/hosts", { subnet: `${ip}/32`, vpn: vpn ?? "" }), view),
    get(path("v1/search/subnets", { prefix: `${ip}/32`, vpn: vpn ?? "" }), view),
    hostRights(view),
    get(path("v1/subscribers", { ip, vpn }), view),
    lease?.mac ? get(path("v1/why6", { mac: lease.mac }), view) : null,
  ]);
  const [owner] = owners.items, [subnet] = subnets.items, isActive = lease?.state === "active";
  const own = (hosts?.items ?? []).filter(one => (one.vpn ?? null) === lease.vpn), host = own.find(one => one.subnet === lease.subnet) ?? own.find(one => !one.subnet);
  const subnetLink = subnet ? h("a", { href: subnetHref(subnet.prefix, vpn) }, subnet.name ? `${subnet.name}, ${subnet.prefix}` : subnet.prefix) : "none";
  const ownerFact = ["Reserved for", owner ? h("a", { href: hostHref(owner.name) }, owner.name) : lease?.reserved && "a client in network.toml"];
  // A host with other keys may well be this client.
  const isOccupied = isActive && Boolean(owner?.mac) && !owner.mac.includes(lease.mac) && KEYS.every(([key]) => key === "mac" || !owner[key]?.length);
  const canChange = mayIn("operate", subnet), canChangeHost = !host || mayChange(host);
  const name = lease?.hostname_text ?? lease?.mac;
  remember(typed, isActive ? `${name} has ${ip}` : "in use by nobody");
  const release = async () => {
    const isYes = await ask({ question: `Release ${ip}?`, deed: "Release", text: h("p", {}, `${name} loses its lease, but gets it back if it renews; to stop that, block it. No other client gets the address before the lease would have expired. If the device is gone, use “Free it now”.`) });
    if (isYes && await attempt(() => call("DELETE", path(`v1/leases/${ip}`, { vpn })), `${ip} is released.`) !== null) await showLease(view, ip, vpn, typed);
  };
  const others = neighbours?.items.filter(other => other.state === "active") ?? [];
  show(view.region, searchForm(typed),
    h("div", { class: "head" },
      h("div", {}, h("h1", {}, ip), h("p", {}, isActive ? `In use by ${name} ${lease.expires ? `until ${time(lease.expires)}, for ${duration(lease.remaining)} more` : "for ever"}.` : lease ? `In use by nobody. ${name} had it last; the lease was ${lease.state} ${time(lease.starts)}.` : "In use by nobody.")),
      h("div", { class: "row" },
        canChange && !isActive && !owner && !lease?.reserved && subnet && h("a", { class: "button", href: `#${path("host", { address: ip, vpn })}` }, "Reserve for a device"),
        owner?.mac && !isOccupied && mayChange(owner) && h("a", { class: "button", href: `#${path("device", { host: owner.name, mac: lease?.mac })}` }, "Replace the device"),
        canChange && lease && [
          isActive && !lease.reserved && subnet && canChangeHost && h("button", { onclick: async () => await reserve(lease, host) && showLease(view, ip, vpn, typed) }, "Reserve…"),
          canChangeHost && h("a", { class: "button", href: host ? `#${path("host", { name: host.name })}` : newHost(lease) }, host ? "Change its host" : "Make it a host"),
          isActive && h("button", { onclick: release }, "Release…"),
          (isActive || ["ended_lease", "quarantine"].includes(lease.wait?.kind)) && h("button", { onclick: async () => await vacate(lease) && showLease(view, ip, vpn, typed) }, "Free it now…"),
          !host && h("a", { class: "button", href: newHost(lease, true) }, "Block")])),
    isOccupied && h("p", { class: "note soon" }, `This address is reserved for ${owner.name}, which has to wait until this client has moved or its lease has expired.`),
    !canChange && reader.label && subnet && h("p", { class: "note" }, `Its subnet does not have the label ${reader.label}, so you cannot change anything here.`),
    lease?.wait && waitNote(lease.wait),
    !lease && facts(["Subnet", subnetLink], ownerFact),
    lease && h("div", { class: "two" },
      facts(["MAC", code(lease.mac)], ["Maker", lease.maker], ["Vendor class", lease.vendor_class], ["Host name", lease.hostname_text], ["Client identifier", lease.client_id && code(lease.client_id)], [isActive ? "Has it since" : "Since", time(lease.starts)], ["Last message", time(lease.cltt)], ["Host", host ? h("a", { href: `#${path("host", { name: host.name })}` }, host.name) : "none: an ordinary client of the pool"]),
      facts(["Subnet", subnetLink], ownerFact, ["VPN (VRF)", lease.vpn], ["Relay agent", lease.giaddr ? code(lease.giaddr) : "none"],
        ["Remote ID", lease.remote_id && h("a", { class: "id", href: searchHref(lease.remote_id) }, lease.remote_id)],
        ["Circuit ID", lease.circuit_id && code(lease.circuit_id)], ["Subscriber ID", lease.subscriber_id && code(lease.subscriber_id)])),
    subscriber.leases6.length + subscriber.history6.length > 0 && families(subscriber),
    past(view, ip, vpn, history, moment),
    exchanges(why), why6?.items.length > 0 && exchanges(why6, false, true),
    others.length > 1 && leaseTable("With the same Remote ID", others, 10));
}

/** A token with a label may add only hosts that are limited to one of its subnets. */
const newHost = (lease, blocked) => `#${path("host", { mac: lease.mac, duid: !lease.mac && lease.duid, vpn: lease.vpn, subnet: reader.label && lease.subnet, hostname: lease.hostname_text, address: !blocked && lease.state === "active" && !lease.reserved && lease.ip, blocked: blocked && "yes" })}`;

/** Who had an address. `moment` marks who had it then. */
export function past(view, ip, vpn, history, moment) {
  if (!history) return null;
  const at = moment ? new Date(moment).getTime() / 1000 : null;
  const items = history.items.toReversed(), isIpv6 = ip.includes(":");
  const hit = at && items.find(item => item.begin <= at && (item.end == null || item.end >= at));
  const submit = event => {
    event.preventDefault();
    location.hash = path(isIpv6 ? "lease6" : "lease", { ip, vpn, at: new FormData(event.target).get("at") });
  };
  const cell = (item, content) => item === hit ? h("span", { class: "hit" }, content) : content;
  return h("div", {},
    h("div", { class: "head close" }, h("div", {}, h("h2", {}, `Who had ${ip}?`), history.complete_since > 0 && h("small", {}, `Complete since ${time(history.complete_since)}`)),
      h("form", { class: "row", onsubmit: submit }, h("label", { for: "at" }, "At"), h("input", { id: "at", name: "at", type: "datetime-local", required: true, value: moment }), h("button", {}, "Show"))),
    at && h("p", {}, hit ? [h("b", {}, hit.hostname_text ?? hit.mac ?? hit.duid), ` had it at ${time(at)}.`] : `Nobody had it at ${time(at)}${at < history.complete_since ? ", as far as is known: the history begins later" : ""}.`),
    listOf({ label: `Who had ${ip}`, key: "past", size: HISTORY_SHOWN, empty: "Nobody, as far as is known.", columns: [
      timeColumn("From", item => item.begin, { classes: "", cell: item => cell(item, time(item.begin)) }), timeColumn("To", item => item.end, { classes: "", cell: item => item.end ? time(item.end) : "now" }),
      ...isIpv6 ? [plain("DUID", "duid", { cell: item => longLink(searchHref(item.duid), item.duid) }), plain("Lease", "prefix", { classes: "wide", cell: item => longLink(lease6Href(item), item.prefix) })] : [],
      plain("MAC", "mac", { classes: isIpv6 && "wide", cell: item => item.mac && h("a", { class: "id", href: searchHref(item.mac) }, item.mac) }), plain("Host name", "hostname_text", { classes: "wide any" }), plain("Remote ID", "remote_id", { classes: "wide any" })] }, items));
}

/** @param {{scope: string, until: ?number, statement: string, command: string}} wait */
export const waitNote = wait => h("p", { class: "note" }, rich(`Kept back${wait.until ? ` until ${time(wait.until)}` : ""}: ${wait.scope}. If ${wait.statement}: \`${wait.command}\`.`));

/** What clients send, and what they get, in words. Both have the words of the standard as keys. */
const MESSAGES = { discover: "asks for an address", request: "takes or renews an address", inform: "asks for settings only", release: "gives its address back", decline: "says that somebody else uses its address", bootp: "asks for an address by BOOTP", unreadable: "cannot be read" };
const REPLIES = { offer: "DHCPOFFER", ack: "DHCPACK", bootp: "BOOTREPLY", nak: "DHCPNAK" };

/** Reasons of a server that leaves the client to another one. */
const LEFT = ["not_my_bucket", "other_server"];

/** What came from a client lately, with what was done about it. */
export function exchanges(why, isOpen, isIpv6) {
  const items = why?.items ?? [];
  // Each message also reaches the server that leaves the client to the other one.
  const shown = items.filter(item => isOpen || !LEFT.includes(item.reason));
  const servers = Object.fromEntries((why?.servers ?? []).map(server => [server.member, server.name]));
  const deaf = (why?.servers ?? []).filter(server => server.problem);
  if (!shown.length && !deaf.length) return null;
  const asked = now(), when = item => asked - item.seconds_ago;
  const message = item => isIpv6 ? sentence(item.message.replaceAll("_", "-")) : ["bootp", "unreadable"].includes(item.message) ? item.message : `DHCP${item.message.toUpperCase()}`;
  const reply = item => [item.reply ? [item.reply !== "nak" && [item.address, item.prefix].map(one => one && [h("span", { class: isIpv6 ? "id long" : "id" }, one), " "]), REPLIES[item.reply] ?? sentence(item.reply)] : h("span", { class: LEFT.includes(item.reason) ? "soft" : "warn" }, "none"),
    " ", item.advice && h("p", { class: "soft" }, rich(item.advice)), item.wait && waitNote(item.wait)];
  const columns = [timeColumn("When", when, { cell: item => exactTime(when(item)) }),
    { head: "Message", value: message, cell: item => [message(item), item.count > 1 && `, ${number(item.count)} times`, !isIpv6 && h("span", { class: "soft wide" }, ` ${MESSAGES[item.message] ?? ""}`)] },
    { head: "Reply", cell: reply }, { head: "Server", classes: "wide t", value: item => servers[item.member] ?? item.member }];
  const file = [...columns, figure("Messages", "count"), plain("MAC", "mac"), plain("Relay agent", "relay"), plain("Reason", "reason")];
  const label = isIpv6 ? "Recent DHCPv6 messages" : "Recent messages";
  return h("div", {}, listOf({ label, heading: label, key: isIpv6 ? "messages6" : "messages", isBrief: true, size: 12, columns, file }, shown),
    deaf.length > 0 && h("p", { class: "soft after" }, `Not asked: ${deaf.map(server => server.name).join(", ")}, which does not answer.`));
}

/** A client without a lease: why does it get no address? */
async function showUnknown(view, text) {
  const answers = await Promise.all(keys(text).filter(key => !key.hostname).map(key => get(path("v1/why", key), view)));
  const why = answers.find(answer => answer?.items.length) ?? answers.find(Boolean);
  const past = await get(path("v1/history", { ...keys(text).find(key => key.mac || key.hostname), limit: 50 }), view);
  const why6 = (await Promise.all(keys6(text).map(key => get(path("v1/why6", key), view)))).find(answer => answer.items.length);
  const past6 = await get(path("v1/history6", { ...keys6(text).find(key => key.mac || key.duid) ?? { remote_id: text }, limit: 50 }), view);
  const messages = [why, why6].flatMap(answer => answer?.items ?? []), last = messages.find(item => item.advice && !LEFT.includes(item.reason)) ?? messages[0];
  const mayChange = await hostRights(view);
  remember(text, last ? "gets no address" : "nothing found");
  const checks = last && h("p", {}, rich(last.advice ?? "Its last message was answered."));
  show(view.region, searchForm(text),
    h("div", { class: "head" }, h("div", {}, h("h1", {}, last ? `${text} gets no address` : `Nothing is known of “${text}”`),
      last ? checks : h("p", {}, "No lease, no host, no subnet and no recent message has it. If it is a client that asks for an address now, its messages do not reach the servers: look at its cable, its VLAN and the relay agent.")),
      last && (last.duid ? !reader.label : last.mac) && mayChange(last) && h("a", { class: "button", href: newHost({ mac: last.mac, duid: last.duid, vpn: last.vpn, subnet: last.subnet }) }, "Make it a host")),
    last && facts(["MAC", last.mac && code(last.mac)], ["DUID", last.duid && code(last.duid)], ["Relay agent", last.relay && code(last.relay)], ["Subnet", last.subnet ?? "none"], ["Classes", last.classes?.join(", ")], ["Remote ID", last.remote_id && code(last.remote_id)], ["Circuit ID", last.circuit_id && code(last.circuit_id)]),
    exchanges(why, true), exchanges(why6, true, true), earlier6(past6.items.toReversed()),
    past?.items.length > 0 && listOf({ label: "Earlier leases", heading: "Earlier leases", columns: [plain("Address", "ip", { cell: item => h("a", { class: "id", href: leaseHref(item) }, item.ip) }), timeColumn("From", item => item.begin), timeColumn("To", item => item.end)] }, past.items.toReversed()));
}

/** Clients are listed for this time after their last message, in seconds. */
const LATELY = 3600;

/** All clients that asked lately and got no address. */
export async function unserved(view) {
  view.title("Clients that get no address");
  view.every(10, async () => {
    const answers = await Promise.all(["v1/why", "v1/why6"].map(call => get(path(call, { unserved: true }), view))), items = answers.flatMap(answer => answer.items);
    const clients = new Map();
    for (const item of items.filter(item => item.seconds_ago < LATELY)) {
      const key = item.duid ?? item.mac ?? item.client_id;
      // The newest message comes first.
      if (key && !clients.has(key)) clients.set(key, item);
    }
    const refused = [...clients].filter(([, item]) => !item.reply || (item.duid && item.reason));
    const isCut = answers.some(({ servers, items }) => servers.some(server => items.filter(item => item.member === server.member).length >= LIMIT));
    const columns = [plain("Client", "key", { cell: ({ key, duid }) => h("a", { class: duid ? "id long" : "id", href: searchHref(key) }, key) }), { head: "Why", cell: item => item.advice ? rich(item.advice.split(/(?<=\.) /)[0]) : item.reason },
      plain("Relay agent", "relay", { classes: "wide" }), plain("Subnet", "subnet", { classes: "wide" }), figure("Messages", "count", "n wide"), timeColumn("Last", item => now() - item.seconds_ago, { classes: "n" })];
    show(view.region, h("div", { class: "head" }, h("div", {}, h("a", { href: "#find" }, "Find"),
      h("h1", {}, refused.length ? `${isCut ? "More than " : ""}${count(refused.length, "client")} ${refused.length === 1 ? "gets" : "get"} no address` : "Every client that asked got an address"),
      h("p", {}, refused.length ? "They asked in the last hour. Choose one to see what to do." : "That is so for the last hour."))),
      refused.length > 0 && listOf({ label: "Clients that get no address", columns }, refused.map(([key, item]) => ({ ...item, key }))));
  });
}
