// The details of a member that do not fit in the table.

import { openDialog } from "../../components/dialog.js";
import { facts } from "../../components/layout.js";
import { errorNotice, loading } from "../../components/states.js";
import { mono } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h, render } from "../../lib/dom.js";
import { decimal, joinNames, number } from "../../lib/format.js";
import { memberName } from "../../lib/status.js";

/** The count for a pool that is too large to run out is capped, and therefore meaningless. */
const UNLIMITED = 2 ** 28;

/** @param {number | null | undefined} seconds */
const milliseconds = (seconds) => seconds != null && `${decimal(Math.abs(seconds) * 1000)} ms`;

/** @param {Api["Member"]} server */
async function freeAddresses({ id, contact, free_addresses }) {
  const [subnets, prefixPools] = await Promise.all([
    api.get("/v1/subnets6"),
    api.get("/v1/pools6"),
  ]);
  /** @param {Array<{free: Record<string, number>}>} pools */
  const share = (pools) => {
    const total = pools.reduce((sum, { free }) => sum + (free[id] ?? 0), 0);
    return pools.length > 0 && (total >= UNLIMITED ? "Unlimited" : number(total));
  };
  const state = contact ? "Free" : "Held";
  return facts([
    [`${state} IPv4 addresses`, number(free_addresses)],
    [`${state} IPv6 addresses`, share(subnets.items.flatMap(({ pools }) => pools))],
    [`${state} prefixes`, share(prefixPools.items.map(({ usage }) => usage))],
  ]);
}

/** @param {Api["Member"]} server */
function poolShare(server) {
  const region = h("div", {}, loading());
  freeAddresses(server)
    .catch((error) => errorNotice("Could not load the pools.", error))
    .then((content) => render(region, content));
  return [h("h3", {}, "Share of the pools"), region];
}

/** @param {Api["Member"]} member */
export function showMember(member) {
  const details = facts([
    ["Member ID", member.id],
    ["Peer address", mono(member.address)],
    ["Server identifier", mono(member.server_id)],
    ["Voter", member.voter ? "Yes" : "No"],
    ["Round-trip time", member.contact && milliseconds(member.round_trip_seconds)],
    ["Clock skew", member.contact && milliseconds(member.clock_skew_seconds)],
    ["Unreachable from", joinNames(member.unreached_from.map(memberName))],
  ]);
  return openDialog({
    title: member.name,
    content: [details, member.role === "server" && poolShare(member)],
  });
}
