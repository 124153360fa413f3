// Loads the lease history of both address families.

import { api } from "../../lib/api.js";
import { now } from "../../lib/time.js";
import { clientId, isActive, leaseKey, lookUpLeases, uniqueBy } from "../leases/model.js";
import { addressOf, identifierKeys, inBothFamilies } from "../search/keys.js";

/** @import { Key } from "../search/keys.js" */
/**
 * @typedef {Pick<Api["LeaseSummary"], "address" | "vpn" | "hostname" | "mac" | "duid" | "client_id" | "circuit_id" | "remote_id">
 *   & Pick<Api["HeldLease"], "begin" | "end">} LeaseRecord
 */
/** @typedef {{items: LeaseRecord[], since: number | null, isTruncated: boolean}} Records */
/** @typedef {{text: string, at: number | null, vpn: string | null}} Question */

const LIMIT = 10_000;

/**
 * @param {Api["HeldLease"] | Api["HeldLease6"]} held
 * @returns {LeaseRecord}
 */
export const toRecord = (held) => ({
  ...held,
  address: "ip" in held ? held.ip : held.prefix,
  hostname: held.hostname_text,
});

/** @param {LeaseRecord} record */
export const recordKey = (record) =>
  [leaseKey(record), clientId(record), record.end && record.begin, record.end].join(" ");

/**
 * The history has no index of subscriber IDs.
 * @param {string} text
 * @returns {Key[]}
 */
export const historyKeys = (text) => [
  ...identifierKeys(text).filter((key) => !key.subscriber_id),
  { hostname: text },
];

/** @param {LeaseRecord[]} records */
const newestFirst = (records) =>
  uniqueBy(records, recordKey)
    .sort((a, b) => a.begin - b.begin)
    .reverse();

/**
 * @param {Key[]} keys
 * @param {number | null} at
 * @param {AbortSignal} signal
 * @returns {Promise<Records>}
 */
export async function loadRecords(keys, at, signal) {
  const pages = await inBothFamilies(
    keys,
    (key) => api.get("/v1/history", { query: { ...key, at, limit: LIMIT }, signal }),
    (key) => api.get("/v1/history6", { query: { ...key, at, limit: LIMIT }, signal }),
  );
  return {
    items: newestFirst(pages.flatMap((page) => page.items.map(toRecord))),
    since: Math.max(0, ...pages.map((page) => page.records_since ?? 0)) || null,
    isTruncated: pages.some((page) => page.next),
  };
}

/**
 * Without a VPN, searches the global address space and each VPN that has the address.
 * @param {string} ip
 * @param {Question} question
 * @param {AbortSignal} signal
 */
async function addressRecords(ip, { at, vpn }, signal) {
  if (vpn) return loadRecords([{ ip, vpn }], at, signal);
  const subnets = await api.get("/v1/utilization", { query: { text: ip }, signal });
  const vpns = new Set(["", ...subnets.items.map((subnet) => subnet.vpn ?? "")]);
  const records = await loadRecords(
    [...vpns].map((vpn) => ({ ip, vpn })),
    at,
    signal,
  );
  return { ...records, isTruncated: records.isTruncated || Boolean(subnets.next) };
}

/**
 * A history search by hostname omits active leases, so they are added here.
 * @param {Question} question
 * @param {AbortSignal} signal
 */
async function clientRecords({ text, at, vpn }, signal) {
  const [records, named] = await Promise.all([
    loadRecords(historyKeys(text), at, signal),
    lookUpLeases([{ hostname: text }], signal),
  ]);
  const active = named.items
    .filter((lease) => isActive(lease) && lease.hostname?.toLowerCase() === text.toLowerCase())
    .map((lease) => ({ ...lease, begin: lease.starts }))
    .filter(({ begin }) => at === null || begin <= at);
  const items = newestFirst([...records.items, ...active]).filter(
    (record) => !vpn || record.vpn === vpn,
  );
  return { items, since: records.since, isTruncated: records.isTruncated || named.isTruncated };
}

/**
 * @param {Question} question
 * @param {AbortSignal} signal
 * @returns {Promise<Records>}
 */
export function searchRecords(question, signal) {
  // The API reports the start of its records only as part of a lookup.
  if (!question.text) return loadRecords([{ ip: "0.0.0.0" }], Math.floor(now()), signal);
  const address = addressOf(question.text);
  return address ? addressRecords(address, question, signal) : clientRecords(question, signal);
}
