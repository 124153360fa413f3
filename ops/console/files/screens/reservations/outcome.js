// Reports a change, with any reserved addresses that other clients may still be using.

import { lines, link, mono } from "../../components/text.js";
import { toastWithWarnings } from "../../components/toast.js";
import { count } from "../../lib/format.js";
import { leaseHref } from "../../lib/location.js";
import { time } from "../../lib/time.js";
import { dataChanged } from "../../lib/view.js";

/** @import { Host } from "./host.js" */

const ADDRESSES_SHOWN = 3;

/** @param {Api["HostOutcome"]} outcome */
const occupiedAddresses = ({ occupied = [], occupied6 = [] }) => [
  ...occupied.map(({ host, address, mac, until }) => ({ host, address, client: mac, until })),
  ...occupied6.map(({ host, prefix, duid, until }) => ({
    host,
    address: prefix,
    client: duid,
    until,
  })),
];

/**
 * @param {string} message
 * @param {Host[]} hosts the reservations that were changed
 * @param {Api["HostOutcome"]} outcome
 * @param {string[]} [freed] the addresses that were freed after the change
 */
export function reportChange(message, hosts, outcome, freed = []) {
  const occupied = occupiedAddresses(outcome).filter(({ address }) => !freed.includes(address));
  const warnings = occupied
    .slice(0, ADDRESSES_SHOWN)
    .map(({ host, address, client, until }) => [
      `${host} must wait for `,
      link(leaseHref(address, hosts.find(({ name }) => name === host)?.vpn), mono(address)),
      `, which ${client} may use ${until ? `until ${time(until)}` : "indefinitely"}.`,
    ]);
  const rest = occupied.length - warnings.length;
  const more = rest > 0 && `${count(rest, "more address is", "more addresses are")} also in use.`;
  const advice = "If a device is disconnected, open its address and free it.";
  if (occupied.length === 0) toastWithWarnings(message, outcome.warnings);
  else toastWithWarnings(lines([message, ...warnings, more, advice]), outcome.warnings, "warning");
  dataChanged();
}
