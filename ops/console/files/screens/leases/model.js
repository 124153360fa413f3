// One shape for the leases of both address families.

import { api } from "../../lib/api.js";
import { inBothFamilies } from "../search/keys.js";

/** @typedef {Omit<Api["LeaseSummary"], "reserved"> & {reserved?: boolean}} LeaseRow */
/**
 * @typedef {LeaseRow
 *   & Pick<Api["Lease"], "starts" | "member" | "giaddr" | "subscriber_id" | "relay_id" | "wait">
 *   & Partial<Pick<Api["Lease6"], "preferred_until" | "link_address">>} Lease
 */

const LIMIT = 10_000;

/**
 * @param {Api["Lease"] | Api["Lease6"]} lease
 * @returns {Lease}
 */
export function toLease(lease) {
  const shared = { ...lease, hostname: lease.hostname_text, last_transaction: lease.cltt };
  if ("ip" in lease) return { ...shared, address: lease.ip, kind: "ipv4", relay: lease.giaddr };
  const kind = lease.kind === "prefix" ? "prefix" : "ipv6";
  return { ...shared, address: lease.prefix, kind, relay: lease.link_address };
}

/** @param {LeaseRow | undefined} lease */
export const isActive = (lease) => lease?.state === "active";

/** @param {Pick<LeaseRow, "address" | "vpn">} lease */
export const leaseKey = ({ address, vpn }) => `${address} ${vpn ?? ""}`;

/** @param {Pick<LeaseRow, "mac" | "duid" | "client_id">} client */
export const clientId = ({ mac, duid, client_id }) => mac || duid || client_id || "";

/** @param {Pick<LeaseRow, "hostname" | "mac" | "duid" | "client_id">} client */
export const clientName = (client) => client.hostname || clientId(client) || "an unknown client";

/**
 * @param {LeaseRow} a
 * @param {LeaseRow} b
 */
export const isSameClient = (a, b) =>
  a.vpn === b.vpn && (clientId(a) === clientId(b) || (Boolean(a.duid) && a.duid === b.duid));

/**
 * Whether a reservation has one of the identifiers of a lease's client.
 * @param {Api["HostEntry"]} host
 * @param {LeaseRow & Partial<Lease>} lease
 */
export function identifies(host, lease) {
  /** @param {string} id */
  const digits = (id) => id.replaceAll(":", "");
  /** @type {Array<[string[] | undefined, string | null | undefined]>} */
  const pairs = [
    [host.mac, lease.mac],
    [host["client-id"]?.map(digits), lease.client_id],
    [host.ipv6?.duid?.map(digits), lease.duid],
    [host["circuit-id"], lease.circuit_id],
    [host["remote-id"], lease.remote_id],
    [host["subscriber-id"], lease.subscriber_id],
    [host["relay-id"], lease.relay_id],
  ];
  return pairs.some(([ids, id]) => id && ids?.includes(id));
}

/**
 * Keeps the first item with each key.
 * @template T
 * @param {T[]} items
 * @param {(item: T) => string} keyOf
 */
export function uniqueBy(items, keyOf) {
  /** @type {Set<string>} */
  const seen = new Set();
  return items.filter((item) => !seen.has(keyOf(item)) && seen.add(keyOf(item)));
}

/**
 * Loads the leases that match any of the keys, with the active ones first.
 * @param {import("../search/keys.js").Key[]} keys
 * @param {AbortSignal} [signal]
 */
export async function lookUpLeases(keys, signal, limit = LIMIT) {
  const pages = await inBothFamilies(
    keys,
    (key) => api.get("/v1/leases", { query: { ...key, limit }, signal }),
    (key) => api.get("/v1/leases6", { query: { ...key, limit }, signal }),
  );
  const items = uniqueBy(
    pages.flatMap((page) => page.items.map(toLease)),
    leaseKey,
  );
  items.sort((a, b) => Number(isActive(b)) - Number(isActive(a)));
  return { items, isTruncated: pages.some((page) => page.next) };
}
