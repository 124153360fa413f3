// API requests for subnets of both families and for prefix pools.

import { api, optional } from "../../lib/api.js";

/**
 * The settings of a subnet or prefix pool. The member checks their `version` like `If-Match`.
 * @typedef {Api["SubnetEntry"] & Partial<Omit<Api["PrefixPoolEntry"], keyof Api["SubnetEntry"]>>} Entry
 */
/** @typedef {Pick<Api["Utilization"], "kind" | "name" | "prefix" | "vpn">} Target */
/** @typedef {{dry_run?: boolean, max_leases_ended?: number, message?: string}} ChangeQuery */

const SUBNETS = /** @type {const} */ ({ subnet4: "/v1/subnets", subnet6: "/v1/subnets6" });

/** @param {Entry} entry */
const asPrefixPool = (entry) => ({ ...entry, name: entry.name ?? "", length: entry.length ?? 0 });

/**
 * The query parameters that select a trend or an IPv6 address map.
 * @param {Target} target
 */
export const selectorOf = ({ kind, name, prefix, vpn }) =>
  kind === "prefix_pool" ? { prefix_pool: name } : { prefix, vpn };

/**
 * Returns the subnet or prefix pool that a URL names, or null.
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 */
export async function findSubnet(params, signal) {
  const [name, prefix] = [params.get("pool"), params.get("prefix")];
  if (!name && !prefix) return null;
  const request = api.get("/v1/utilization", {
    query: name ? { kind: "prefix_pool", name } : { prefix, vpn: params.get("vpn") ?? "" },
    signal,
  });
  return (await optional(request))?.items[0] ?? null;
}

/**
 * @param {Target} target
 * @param {AbortSignal} [signal]
 * @returns {Promise<Entry>}
 */
export const loadEntry = ({ kind, name, prefix, vpn }, signal) =>
  kind === "prefix_pool"
    ? api.get("/v1/pools6/{name}", { path: { name: name ?? "" }, signal })
    : api.get(`${SUBNETS[kind]}/{subnet}`, { path: { subnet: prefix }, query: { vpn }, signal });

/**
 * Replaces an entry that has a version, and adds one that does not.
 * @param {Target} target
 * @param {Entry} entry
 * @param {ChangeQuery} query
 */
export function saveEntry({ kind, prefix, vpn }, entry, query) {
  if (kind === "prefix_pool") {
    const json = asPrefixPool(entry);
    return entry.version
      ? api.put("/v1/pools6/{name}", { path: { name: json.name }, query, json })
      : api.post("/v1/pools6", { query, json });
  }
  const path = { subnet: prefix };
  return entry.version
    ? api.put(`${SUBNETS[kind]}/{subnet}`, { path, query: { ...query, vpn }, json: entry })
    : api.post(SUBNETS[kind], { query, json: entry });
}

/**
 * @param {Target} target
 * @param {ChangeQuery & Pick<Entry, "version">} query
 */
export const removeEntry = ({ kind, name, prefix, vpn }, query) =>
  kind === "prefix_pool"
    ? api.delete("/v1/pools6/{name}", { path: { name: name ?? "" }, query })
    : api.delete(`${SUBNETS[kind]}/{subnet}`, {
        path: { subnet: prefix },
        query: { ...query, vpn },
      });
