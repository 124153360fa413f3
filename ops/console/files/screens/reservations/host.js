// A reservation, which the API calls a host.

import { contains, isIpv6 } from "../../lib/addresses.js";
import { href } from "../../lib/location.js";

/** @typedef {Api["HostEntry"]} Host */

/** The API changes at most this many reservations atomically. */
export const BATCH_SIZE = 2000;

/**
 * Only requests may omit the name.
 * @param {Host} host
 */
export const nameOf = (host) => host.name ?? "";

/** @param {Host} host */
export const hostHref = ({ name }) => href("reservation", { name });

/**
 * The reserved addresses and prefixes of both families.
 * @param {Host} host
 */
export const addressesOf = ({ address, ipv6 }) =>
  [address, ipv6?.address, ipv6?.prefix].flatMap((values) => values ?? []);

/**
 * The subnets to which a reservation is restricted.
 * @param {Host} host
 */
export const subnetsOf = ({ subnet, ipv6 }) => [subnet, ipv6?.subnet].flatMap((it) => it ?? []);

/**
 * @param {Host} host
 * @param {Api["HostEntry6"]} changes
 * @returns {Host}
 */
export const withIpv6 = (host, changes) => ({ ...host, ipv6: { ...host.ipv6, ...changes } });

/**
 * @param {Host} host
 * @param {string} subnet
 */
export const withSubnet = (host, subnet) =>
  isIpv6(subnet) ? withIpv6(host, { subnet }) : { ...host, subnet };

/**
 * Adds an address or a delegated prefix. An address replaces any other one in its subnet.
 * @param {Host} host
 * @param {string} address
 * @param {string | null} [subnet]
 */
export function withAddress(host, address, subnet) {
  const { ipv6 } = host;
  if (address.includes("/"))
    return withIpv6(host, { prefix: [...new Set(ipv6?.prefix).add(address)] });
  /** @param {string[]} others */
  const addTo = (others = []) => ({
    address: [...others.filter((other) => !subnet || !contains(subnet, other)), address],
  });
  return isIpv6(address)
    ? withIpv6(host, addTo(ipv6?.address))
    : { ...host, ...addTo(host.address) };
}

/**
 * A new reservation for a client. The MAC address is preferred, because it identifies the client
 * in both families and survives a reinstallation.
 * @param {Partial<Pick<Api["LeaseSummary"], "mac" | "duid" | "client_id" | "vpn">>} client
 * @returns {Host}
 */
export function hostFor({ mac, duid, client_id, vpn }) {
  const host = vpn ? { vpn } : {};
  if (mac) return { ...host, mac: [mac] };
  if (duid) return withIpv6(host, { duid: [duid] });
  return client_id ? { ...host, "client-id": [client_id] } : host;
}
