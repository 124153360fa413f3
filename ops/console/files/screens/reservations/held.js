// When a change revokes a lease, its address is held, because the device may still be using it.

import { openDialog } from "../../components/dialog.js";
import { mono } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { clientId, lookUpLeases } from "../leases/model.js";
import { vacate } from "../leases/release.js";
import { addressesOf } from "./host.js";

/** @import { Host } from "./host.js" */
/** @import { Lease } from "../leases/model.js" */

/** @param {Host} host */
export async function heldLeases(host) {
  const keys = addressesOf(host).map((ip) => ({ ip, vpn: host.vpn ?? "" }));
  const { items } = await lookUpLeases(keys);
  return items.filter(({ wait }) => wait?.kind === "ended_lease");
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
