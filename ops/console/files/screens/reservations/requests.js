// The API requests that the reservation screens share.

import { api, optional } from "../../lib/api.js";
import { hasRole, session } from "../../lib/session.js";
import { nameOf, subnetsOf } from "./host.js";
import { isUnset } from "./settings.js";

/** @import { Host } from "./host.js" */

const LARGEST_PAGE = 10_000;

/**
 * @param {string} name
 * @param {AbortSignal} [signal]
 */
export const loadHost = (name, signal) =>
  optional(api.get("/v1/hosts/{name}", { path: { name }, signal }));

/**
 * Replaces the version that the reservation names, or adds it if it has none. Both fail with
 * status 412 rather than overwrite another change.
 * @param {Host} host
 */
export function saveHost(host) {
  // Null clears the IPv6 settings, whereas omitting them would keep them.
  const json = Object.values(host.ipv6 ?? {}).every(isUnset) ? { ...host, ipv6: null } : host;
  if (!host.version) return api.post("/v1/hosts", { json: [json] });
  return api.put("/v1/hosts/{name}", { path: { name: nameOf(host) }, json });
}

/**
 * Returns a function that tells whether the user may change a reservation.
 * @param {AbortSignal} signal
 * @returns {Promise<(host: Host) => boolean>}
 */
export async function loadPermissions(signal) {
  const { label } = session;
  if (!label) return (host) => hasRole("operate") && !host.radius;
  const query = { text: label, limit: LARGEST_PAGE };
  const { items } = await api.get("/v1/utilization", { query, signal });
  const labelled = items.filter(({ labels }) => labels.includes(label));
  const own = new Set(labelled.map(({ prefix, vpn }) => [prefix, vpn].join()));
  return (host) => {
    const subnets = subnetsOf(host);
    if (host.radius) return false;
    return subnets.length > 0 && subnets.every((prefix) => own.has([prefix, host.vpn].join()));
  };
}
