// When a change revokes a lease, its address is held, because the device may still be using it.

import { openDialog } from "../../components/dialog.js";
import { mono } from "../../components/text.js";
import { isIpv6 } from "../../lib/addresses.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { clientId, toLease } from "../leases/model.js";
import { addressesOf } from "./host.js";

/** @import { Host } from "./host.js" */
/** @import { Lease } from "../leases/model.js" */

/** @param {Host} host */
export async function heldLeases(host) {
  const requests = addressesOf(host).map((ip) => {
    const query = { ip, vpn: host.vpn ?? "" };
    return isIpv6(ip) ? api.get("/v1/leases6", { query }) : api.get("/v1/leases", { query });
  });
  const leases = (await Promise.all(requests)).flatMap(({ items }) => items.map(toLease));
  return leases.filter(({ wait }) => wait?.kind === "ended_lease");
}

/** @param {Lease} lease */
function vacate({ address, vpn, mac, client_id, duid, last_transaction: cltt }) {
  const target = { path: { ip: address }, query: { vpn } };
  return duid
    ? api.post("/v1/leases6/{ip}/vacate", { ...target, json: { duid, cltt } })
    : api.post("/v1/leases/{ip}/vacate", { ...target, json: { mac: mac ?? "", client_id, cltt } });
}

/**
 * Returns the addresses that were freed.
 * @param {Lease[]} leases
 */
export async function freeLeases(leases) {
  await Promise.all(leases.map(vacate));
  return leases.map(({ address }) => address);
}

/**
 * Asks whether the devices are disconnected, and returns the addresses that were freed.
 * @param {Host} host as it was before the change
 */
export async function offerToFree(host) {
  /** @type {string[]} */
  let freed = [];
  // The change has succeeded, so a failure of this optional step must not suggest otherwise.
  const leases = await heldLeases(host).catch(() => []);
  if (leases.length === 0) return freed;
  const items = leases.map((lease) =>
    h("li", {}, mono(lease.address), ", last used by ", mono(clientId(lease))),
  );
  await openDialog({
    title: "Is the old device disconnected?",
    content: [
      h("p", {}, "The change is saved. These addresses are held until their leases expire:"),
      h("ul", {}, items),
      h("p", {}, "If you free an address that is still in use, two clients can end up sharing it."),
    ],
    action: "Free now",
    danger: true,
    run: async () => {
      freed = await freeLeases(leases);
    },
  });
  return freed;
}
