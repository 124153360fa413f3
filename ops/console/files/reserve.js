/* Reserves a client's address, and gives a host to the device that replaces it. */

/** @import * as T from "./types.js" */
import { prefixOf, toNumber } from "./addresses.js";
import { call, get, path } from "./api.js";
import { hostHref } from "./columns.js";
import { attempt, goTo, occupiedText } from "./deeds.js";
import { ask, field, h, show } from "./dom.js";

/** @type {(name: string) => string} */
const hostPath = name => `v1/hosts/${encodeURIComponent(name)}`;

/** Suggests a name that no host has. Many clients call themselves "iPhone".
 * @param {T.Json} lease */
async function freeName({ hostname_text: name, mac, ip }) {
  if (!/^[\p{L}\p{N}][^/\\]{0,26}$/u.test(name ?? "")) return mac || ip;
  const { items } = await get(path("v1/hosts", { name, limit: 1 }));
  return items[0]?.name === name ? `${name}-${ip}` : name;
}

/** Returns true if the address is reserved now.
 * @param {T.Json} lease
 * @param {T.Json} [host] that of the client, if it has one */
export async function reserve(lease, host) {
  const { ip, mac, vpn, subnet } = lease, name = host ? null : field("Name of the host", { name: "host-name", value: await freeName(lease) });
  const isYes = await ask({ question: `Reserve ${ip}?`, deed: "Reserve", confirmed: null, text: [h("p", {}, `${host?.name ?? (mac || "This client")} keeps this address from now on, and no other client gets it.`), name] });
  if (!isYes) return false;
  const { first = 0, size = 0 } = prefixOf(subnet) ?? {};
  const elsewhere = (host?.address ?? []).filter((/** @type {string} */ other) => toNumber(other) < first || toNumber(other) >= first + size);
  const add = () => call("POST", "v1/hosts", { json: [{ name: name?.querySelector("input")?.value.trim(), vpn, address: [ip], ...mac ? { mac } : { "client-id": lease.client_id } }] });
  return await attempt(host ? () => call("PUT", hostPath(host.name), { json: { ...host, address: [...elsewhere, ip] } }) : add, `${ip} is reserved.`) !== null;
}

/** @param {T.View} view */
export async function device(view) {
  const name = view.parameters.get("host") ?? "", host = await get(hostPath(name), view);
  /** @type {string[]} */
  const macs = host.mac ?? [];
  view.title(`Replace the device of ${name}`);
  const onsubmit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const form = new FormData(/** @type {HTMLFormElement} */ (event.target)), old = form.get("old") ?? macs[0];
    const json = { ...host, mac: [...macs.filter(mac => mac !== old), String(form.get("mac")).trim()], "client-id": macs.length > 1 ? host["client-id"] : [] };
    const outcome = await attempt(() => call("PUT", hostPath(name), { json }));
    if (!outcome) return;
    const freed = new Set();
    for (const ip of host.address ?? []) {
      const [lease] = (await get(path("v1/leases", { ip, vpn: host.vpn ?? "" }))).items;
      if (lease?.wait?.kind !== "ended_lease") continue;
      const { mac, client_id, cltt } = lease, vacate = () => call("POST", path(`v1/leases/${ip}/vacate`, { vpn: host.vpn }), { json: { mac, client_id, cltt } });
      if (form.has("gone") && (!old || mac === old) && await attempt(vacate) !== null) freed.add(ip);
    }
    goTo(hostHref(name), `${name} is the new device now.`, occupiedText(outcome.occupied?.filter((/** @type {T.Json} */ { address }) => !freed.has(address))));
  };
  show(view.region,
    h("div", { class: "head" }, h("div", {}, h("a", { href: hostHref(name) }, name), h("h1", {}, "Replace the device"), h("p", {}, `The new device gets ${host.address ? `${host.address.join(", ")} and ` : ""}all settings of ${name}.`))),
    h("form", { class: "form", onsubmit },
      macs.length > 1 && field("MAC of the old device", { name: "old", value: view.parameters.get("mac"), options: macs.map(value => ({ value, text: value })) }),
      field("MAC of the new device", { name: "mac", required: true }, macs.length === 1 && `It replaces ${macs[0]}.`),
      host.address && h("div", {}, h("label", {}, h("input", { type: "checkbox", name: "gone" }), " The old device is off the network"), h("p", { class: "soft" }, "Then the address moves at once, otherwise when the old lease expires. If the old device still runs, both have the same address.")),
      h("p", { class: "row" }, h("button", { class: "primary" }, "Replace"), h("a", { class: "button", href: hostHref(name) }, "Cancel"))));
  view.region.querySelector("input")?.focus();
}
