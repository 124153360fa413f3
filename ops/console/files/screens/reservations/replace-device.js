// Moves a reservation to the device that replaces its client.

import { openDialog } from "../../components/dialog.js";
import { checkbox, inputField, selectField, textOf } from "../../components/form.js";
import { h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { freeLeases, heldLeases } from "./held.js";
import { addressesOf, withIpv6 } from "./host.js";
import { reportChange } from "./outcome.js";
import { saveHost } from "./requests.js";
import { SETTINGS } from "./settings.js";

/** @import { Host } from "./host.js" */

/** @param {Host} host */
export const devicesOf = (host) => host.mac ?? host.ipv6?.duid ?? [];

/** @param {Host} host */
const identifierOf = (host) => (host.mac ? SETTINGS.mac : SETTINGS.duid);

/** @param {string | null | undefined} identifier */
const digitsOf = (identifier) => identifier?.replaceAll(":", "");

/**
 * Returns the changed reservation, and the identifiers that it no longer has.
 * @param {Host} host
 * @param {string} old
 * @param {string} replacement
 */
function withDevice(host, old, replacement) {
  const { write } = identifierOf(host);
  const others = devicesOf(host).filter((device) => device !== old);
  if (others.length > 0) return { changed: write(host, [...others, replacement]), removed: [old] };
  // With a single device, the client ID and DUID are also those of the old device.
  const cleared = withIpv6({ ...host, "client-id": [] }, { duid: [] });
  return { changed: write(cleared, [replacement]), removed: [old, ...(host.ipv6?.duid ?? [])] };
}

/**
 * @param {Host} host
 * @param {FormData} data
 */
async function replace(host, data) {
  const { changed, removed } = withDevice(host, textOf(data, "old"), textOf(data, "new"));
  const outcome = await saveHost(changed);
  const old = new Set(removed.map(digitsOf));
  const held = data.has("disconnected") ? await heldLeases(host) : [];
  const freed = await freeLeases(
    held.filter(({ mac, duid }) => old.has(digitsOf(mac)) || old.has(digitsOf(duid))),
  );
  reportChange(`Replaced the device of ${host.name}.`, [host], outcome, freed);
}

/** @param {Host} host */
function oldDeviceField(host) {
  const devices = devicesOf(host);
  // With several devices there is no safe default.
  const values = devices.length > 1 ? ["", ...devices] : devices;
  return selectField(
    `Old ${identifierOf(host).label}`,
    values.map((value) => [value, value || "Select a device"]),
    { name: "old", required: true },
  );
}

/** @param {Host} host */
export function replaceDevice(host) {
  const { label } = identifierOf(host);
  const addresses = addressesOf(host);
  const risk =
    "This frees the address now instead of when its lease expires. If the old device is still connected, both will use the same address.";
  return openDialog({
    title: "Replace device",
    content: [
      h(
        "p",
        {},
        `The new device gets ${joinNames([...addresses, "all settings"])} of ${host.name}.`,
      ),
      oldDeviceField(host),
      inputField(`New ${label}`, { name: "new", required: true, autofocus: true }),
      addresses.length > 0 && [
        checkbox("The old device is disconnected", { name: "disconnected" }),
        h("small", {}, risk),
      ],
    ],
    action: "Replace",
    run: (data) => replace(host, data),
  });
}
