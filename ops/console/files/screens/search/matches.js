// Finds the leases, subnets and reservations that match a search.

import { PAGE_SIZE } from "../../components/list.js";
import { api } from "../../lib/api.js";
import { href, leaseHref, subnetHref } from "../../lib/location.js";
import { identifies, isActive, isSameClient, lookUpLeases } from "../leases/model.js";
import { loadReservations } from "../reservations/sources.js";
import { addressOf, identifierKeys } from "./keys.js";

/** @import { LeaseRow } from "../leases/model.js" */

/**
 * @typedef {object} Matches
 * @property {string | null} address set if the search is for an address or a prefix
 * @property {LeaseRow[]} leases all exact matches, or else the first page of the scan
 * @property {Api["LeaseSummaryPage"]} [scan]
 * @property {Api["UtilizationPage"]} subnets
 * @property {Awaited<ReturnType<typeof loadReservations>>} hosts
 */

/** @typedef {{name: string, href: string}} Destination */

/**
 * Complete addresses and identifiers are indexed. Other text needs a scan of all leases.
 * @param {string} text
 * @param {string | null} address
 * @param {AbortSignal} signal
 */
async function findLeases(text, address, signal) {
  const isPrefix = address?.includes("/");
  if (!isPrefix || address?.includes(":")) {
    const { items, isTruncated } = await lookUpLeases(
      address ? [{ ip: address }] : identifierKeys(text),
      signal,
    );
    const leases = items.filter((lease) => !isPrefix || lease.state !== "free");
    if ((address && !isPrefix) || (leases.length && !isTruncated)) return { leases };
  }
  const scan = await api.get("/v1/search/all-leases", {
    query: { text, limit: PAGE_SIZE },
    signal,
  });
  return { leases: scan.items, scan };
}

/**
 * The parameters that select the reservations for a search.
 * @param {string} text
 * @param {string | null} address
 */
export function reservationScope(text, address) {
  if (!address || address.includes(":")) return { text };
  return { subnet: address.includes("/") ? address : `${address}/32` };
}

/**
 * @param {string} text
 * @param {AbortSignal} signal
 * @returns {Promise<Matches>}
 */
export async function findMatches(text, signal) {
  const address = addressOf(text);
  const { subnet, text: search } = reservationScope(text, address);
  const [leases, subnets, hosts] = await Promise.all([
    findLeases(text, address, signal),
    api.get("/v1/utilization", { query: { text }, signal }),
    loadReservations({ subnet, search, limit: PAGE_SIZE }, signal),
  ]);
  return { address, ...leases, subnets, hosts };
}

/** @param {Api["Utilization"]} subnet */
const subnetDestination = (subnet) => ({ name: subnet.prefix, href: subnetHref(subnet) });

/**
 * @param {string} address
 * @param {Matches} matches
 */
function addressDestination(address, { leases, scan, subnets, hosts }) {
  const reserved = hosts.items.map(({ host }) => host);
  const vpns = new Set([...leases, ...subnets.items, ...reserved].map(({ vpn }) => vpn ?? null));
  if (vpns.size > 1) return null;
  const page = { name: address, href: href("lease", { ip: address, vpn: [...vpns][0] }) };
  if (!scan) return page;
  const subnet = subnets.items.find(({ prefix }) => prefix === address);
  if (subnet) return subnetDestination(subnet);
  const length = Number(address.split("/")[1]);
  return subnets.items.some((pool) => pool.delegated_length === length) ? page : null;
}

/** @param {Matches} matches */
function clientDestination({ leases, scan, subnets, hosts }) {
  const current = leases.some(isActive) ? leases.filter(isActive) : leases;
  const ipv4 = current.filter(({ kind }) => kind === "ipv4");
  const lease = ipv4[0] ?? current.find(({ kind }) => kind === "prefix") ?? current[0];
  const isOneClient =
    ipv4.length < 2 && !scan?.next && leases.every((other) => isSameClient(lease, other));
  // An exact identifier takes precedence over reservations that merely contain the text.
  const hasOtherHosts = scan && hosts.items.some(({ host }) => !identifies(host, lease));
  if (!isOneClient || hasOtherHosts || subnets.total) return null;
  return { name: lease.address, href: leaseHref(lease.address, lease.vpn) };
}

/**
 * The page to open directly, if the search identifies one address, client or subnet.
 * @param {Matches} matches
 * @returns {Destination | null}
 */
export function destinationOf(matches) {
  const { address, leases, subnets, hosts } = matches;
  if (address) return addressDestination(address, matches);
  if (leases.length) return clientDestination(matches);
  return subnets.total === 1 && !hosts.total ? subnetDestination(subnets.items[0]) : null;
}
