/* Reserves a client's address, and gives a host to the device that replaces it. */

/** @import * as T from "./types.js" */
import { contains6, prefixOf, toNumber } from "./addresses.js";
import { call, get, path } from "./api.js";
import { hostHref, reservedFor } from "./columns.js";
import { attempt, goTo, occupiedText, sendVacate } from "./deeds.js";
import { ask, field, h, show } from "./dom.js";

/** @type {(name: string) => string} */
const hostPath = name => `v1/hosts/${encodeURIComponent(name)}`;
/** @type {(identifier: any) => string} */
export const digits = identifier => String(identifier).replaceAll(":", "");

/** Suggests a name that no host has. Many clients call themselves "iPhone".
 * @param {T.Json} lease */
async function freeName({ hostname_text: name, mac, prefix, ip = prefix.split("/")[0] }) {
  if (!/^[\p{L}\p{N}][^/\\]{0,26}$/u.test(name ?? "")) return mac || ip;
  const { items } = await get(path("v1/hosts", { name, limit: 1 }));
  return items[0]?.name === name ? `${name}-${ip}` : name;
}

/** Returns the records of a host's addresses and prefixes.
 * @type {(host: ?T.Json) => Promise<T.Json[]>} */
export async function leasesOf(host) {
  const pages = await Promise.all(reservedFor(host ?? {}).map(ip => get(path(ip.includes(":") ? "v1/leases6" : "v1/leases", { ip, vpn: host?.vpn ?? "" }))));
  return pages.flatMap(page => page.items).filter(lease => lease.state !== "free");
}

/** Returns the host with this lease reserved. An address replaces the host's other one in the same subnet.
 * @type {(host: T.Json, lease: T.Json) => T.Json} */
function withLease(host, { ip, prefix, kind, subnet }) {
  if (prefix) {
    const kept = (host.ipv6?.[kind] ?? []).filter((/** @type {string} */ other) => kind === "prefix" || !contains6(subnet, other));
    return { ...host, ipv6: { ...host.ipv6, [kind]: [...kept, prefix] } };
  }
  const { first = 0, size = 0 } = prefixOf(subnet) ?? {};
  const elsewhere = (host.address ?? []).filter((/** @type {string} */ other) => toNumber(other) < first || toNumber(other) >= first + size);
  return { ...host, address: [...elsewhere, ip] };
}

/** Returns true if the address or prefix is reserved now.
 * @param {T.Json} lease
 * @param {T.Json} [host] that of the client, if it has one */
export async function reserve(lease, host) {
  const { prefix, ip = prefix, mac, duid, vpn } = lease, name = host ? null : field("Name of the host", { name: "host-name", value: await freeName(lease) });
  const isYes = await ask({ question: `Reserve ${ip}?`, deed: "Reserve", confirmed: null, text: [h("p", {}, `${host?.name ?? (mac || "This client")} keeps this ${lease.kind ?? "address"} from now on, and no other client gets it.`), name] });
  if (!isYes) return false;
  const key = mac ? { mac } : duid ? { ipv6: { duid: [duid] } } : { "client-id": lease.client_id };
  const add = () => call("POST", "v1/hosts", { json: [withLease({ name: name?.querySelector("input")?.value.trim(), vpn, ...key }, lease)] });
  return await attempt(host ? () => call("PUT", hostPath(host.name), { json: withLease(host, lease) }) : add, `${ip} is reserved.`) !== null;
}

/** @param {T.View} view */
export async function device(view) {
  const name = view.parameters.get("host") ?? "", host = await get(hostPath(name), view);
  const key = !host.mac && host.ipv6?.duid ? "duid" : "mac", noun = key.toUpperCase(), reserved = reservedFor(host);
  /** @type {string[]} */
  const known = host.mac ?? host.ipv6?.duid ?? [];
  view.title(`Replace the device of ${name}`);
  const onsubmit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target)), old = form.get("old") ?? known[0];
    const keys = [...known.filter(one => one !== old), String(form.get(key)).trim()];
    // The other identifiers of a single device leave with it.
    const gone = known.length > 1 ? {} : { "client-id": [], ipv6: host.ipv6 && { ...host.ipv6, duid: [] } };
    const json = { ...host, ...gone, ...key === "mac" ? { mac: keys } : { ipv6: { ...host.ipv6, duid: keys } } };
    const outcome = await attempt(() => call("PUT", hostPath(name), { json }));
    if (!outcome) return;
    /** @type {(lease: T.Json) => boolean} */
    const isOld = lease => !old || digits(lease[key]) === digits(old) || (known.length === 1 && (host.ipv6?.duid ?? []).map(digits).includes(digits(lease.duid)));
    const freed = [];
    for (const lease of form.has("gone") ? await leasesOf(host) : []) {
      if (lease.wait?.kind === "ended_lease" && isOld(lease) && await attempt(() => sendVacate(lease)) !== null) freed.push(lease.ip ?? lease.prefix);
    }
    goTo(hostHref(name), `${name} is the new device now.`, occupiedText(outcome, freed));
  };
  show(view.region,
    h("div", { class: "head" }, h("div", {}, h("a", { href: hostHref(name) }, name), h("h1", {}, "Replace the device"), h("p", {}, `The new device gets ${reserved.length ? `${reserved.join(", ")} and ` : ""}all settings of ${name}.`))),
    h("form", { class: "form", onsubmit },
      known.length > 1 && field(`${noun} of the old device`, { name: "old", value: view.parameters.get(key), options: known.map(value => ({ value, text: value })) }),
      field(`${noun} of the new device`, { name: key, required: true }, known.length === 1 && `It replaces ${known[0]}.`),
      reserved.length > 0 && h("div", {}, h("label", {}, h("input", { type: "checkbox", name: "gone" }), " The old device is off the network"), h("p", { class: "soft" }, "Then the address moves at once, otherwise when the old lease expires. If the old device still runs, both have the same address.")),
      h("p", { class: "row" }, h("button", { class: "primary" }, "Replace"), h("a", { class: "button", href: hostHref(name) }, "Cancel"))));
  view.region.querySelector("input")?.focus();
}
