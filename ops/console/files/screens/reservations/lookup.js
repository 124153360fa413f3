// Finds the reservation that applies to a client. A lease's `host` field cannot tell: it names the
// reservation of the address, which may be another client's.

import { isIpv6 } from "../../lib/addresses.js";
import { api } from "../../lib/api.js";
import { subnetsOf } from "./host.js";

/** @import { Host } from "./host.js" */
/** @typedef {Pick<Api["LeaseSummary"], "address"> & Partial<Api["LeaseSummary"]>} Lease */

/**
 * @param {string} prefix
 * @param {Lease["vpn"]} vpn
 */
async function sharedNetworkOf(prefix, vpn) {
  const { items } = await api.get("/v1/utilization", { query: { prefix, vpn: vpn ?? "" } });
  return items.at(0)?.network;
}

/**
 * Whether a reservation is restricted to the lease's subnet or shared network.
 * @param {Host} host
 * @param {Lease} lease
 */
async function isOnLink(host, { subnet, vpn }) {
  const own = (subnet && isIpv6(subnet) && host.ipv6?.subnet) || host.subnet;
  if (!own || !subnet) return false;
  if (own === subnet) return true;
  const [first, second] = await Promise.all([own, subnet].map((it) => sharedNetworkOf(it, vpn)));
  return first != null && first === second;
}

/**
 * @param {Lease} lease
 * @param {Array<Record<string, string | null | undefined>>} identifiers in order of precedence
 */
async function findHost(lease, identifiers) {
  for (const query of identifiers.filter((it) => Object.values(it).every(Boolean))) {
    const { items } = await api.get("/v1/hosts", { query });
    const hosts = items.filter(({ vpn }) => (vpn ?? "") === (lease.vpn ?? ""));
    for (const host of hosts) if (await isOnLink(host, lease)) return host;
    const unrestricted = hosts.find((host) => subnetsOf(host).length === 0);
    if (unrestricted) return unrestricted;
  }
  return null;
}

/** @param {Lease} lease */
export const hostOfDevice = (lease) =>
  findHost(lease, [{ duid: lease.duid }, { "client-id": lease.client_id }, { mac: lease.mac }]);

/**
 * The reservation for all devices behind the client's switch port or modem.
 * @param {Lease} lease
 */
export const hostOfLine = (lease) =>
  findHost(lease, [{ "circuit-id": lease.circuit_id }, { "remote-id": lease.remote_id }]);
