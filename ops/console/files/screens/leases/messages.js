// The recent DHCP messages that the servers remember, in both address families.

import { api } from "../../lib/api.js";
import { concurrencyLimit } from "../../lib/limit.js";
import { now } from "../../lib/time.js";
import { inBothFamilies } from "../search/keys.js";
import { uniqueBy } from "./model.js";

/** @typedef {Api["ClientExchange"] & Api["ClientExchange6"] & {at: number, isIpv6: boolean, server: string}} Message */

export const POLL_SECONDS = 10;

/** A member answers only four queries at a time, and all its users share them. */
const limited = concurrencyLimit(2);

/**
 * Whether the server left the message to another server, which is normal in a cluster.
 * @param {Message} message
 */
export const isForOtherServer = ({ reason }) =>
  reason === "not_my_bucket" || reason === "other_server";

/** @param {Message} message */
export const senderOf = ({ duid, mac, client_id }) => duid || mac || client_id || "";

/** @param {Message} message */
export const senderKey = (message) => `${senderOf(message)} ${message.vpn}`;

/**
 * The last message that was handled for each client.
 * @param {Message[]} messages newest first
 */
export const lastMessages = (messages) =>
  uniqueBy(
    messages.filter((message) => !isForOtherServer(message)),
    senderKey,
  );

/**
 * @param {Api["Why"] | Api["Why6"]} response
 * @param {boolean} isIpv6
 */
function toReport({ items, servers }, isIpv6) {
  const names = new Map(servers.map(({ member, name }) => [member, name]));
  /** @type {Message[]} */
  const messages = items.map((item) => ({
    ...item,
    isIpv6,
    at: now() - item.seconds_ago,
    server: names.get(item.member) ?? "",
  }));
  return {
    messages,
    unreachable: servers.filter(({ problem }) => problem).map(({ name }) => name),
  };
}

/**
 * Loads messages, newest first, and the names of the servers that could not be queried.
 * @param {Array<import("../search/keys.js").Key & {unserved?: boolean}>} keys
 * @param {AbortSignal} signal
 */
export async function loadMessages(keys, signal) {
  const reports = await inBothFamilies(
    keys,
    async (query) => toReport(await limited(() => api.get("/v1/why", { query, signal })), false),
    async (query) => toReport(await limited(() => api.get("/v1/why6", { query, signal })), true),
  );
  /** @type {Message[]} */
  const items = [];
  for (const { messages } of reports) {
    // A client can match several keys.
    const known = new Set(items.map(senderKey));
    items.push(...messages.filter((message) => !known.has(senderKey(message))));
  }
  items.sort((a, b) => b.at - a.at);
  return { items, unreachable: [...new Set(reports.flatMap((report) => report.unreachable))] };
}
