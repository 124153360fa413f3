// The columns of a table of members.

import { badge, link, muted } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { capitalize, count } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { status } from "../../lib/status.js";
import { duration, shortTime } from "../../lib/time.js";

/** @typedef {import("../../components/table.js").Column<Api["Member"]>} MemberColumn */

/** A busy cluster always has some entries in flight. */
const LAG_WARNING_ENTRIES = 1000;

/** @param {Pick<Api["Member"], "mode">} member */
export const hasQuorum = ({ mode }) => mode === "quorum" || mode === "sole";

/** @param {Api["Member"]} member */
export const isServing = (member) =>
  member.role === "server" &&
  member.contact &&
  !member.drain &&
  (hasQuorum(member) || member.mode === "isolated");

/**
 * The redundancy figure of an installation with fewer than two servers; otherwise null.
 * @param {Api["Member"][]} members
 * @returns {import("../../components/layout.js").Figure | null}
 */
export function withoutFailover(members) {
  const servers = members.filter(({ role }) => role === "server").length;
  if (servers > 1) return null;
  const value = servers ? "Single server" : "None";
  return { label: "Redundancy", tone: "neutral", value, note: "Failover needs two servers" };
}

/**
 * @param {Api["Member"]} member
 * @returns {[Tone, string]}
 */
function statusOf(member) {
  const { contact, mode, drain, voter } = member;
  const isServer = member.role === "server";
  if (!contact) return member.stopped_at ? ["warning", "Stopped"] : ["critical", "Unreachable"];
  if (drain) return ["warning", drain.done ? "Drained" : "Draining"];
  if (mode === "silent") return ["critical", isServer ? "Not serving" : "Inactive"];
  if (mode === "isolated") return ["warning", "Isolated"];
  if (!hasQuorum(member)) return ["neutral", "Unknown"];
  if (!voter) return ["info", "Joining"];
  if (isServer && !status.data?.cluster.config_revision) return ["neutral", "Not configured"];
  return ["good", "Active"];
}

/** @param {Api["Member"]} member */
function statusNote(member) {
  const { contact, heard_seconds_ago: heard, reason } = member;
  if (member.stopped_at) return `Shut down at ${shortTime(member.stopped_at)}`;
  if (!contact) return heard != null && `Last seen ${duration(heard)} ago`;
  if (reason) return capitalize(reason);
  if (member.mode === "isolated") return "Grants short leases";
  if (member.drain_suspended_by != null) return "Drain suspended";
  return member.drained_until_restart && "Until its next restart";
}

/** @type {MemberColumn} */
export const NAME = { title: "Name", cell: ({ name }) => link(href("cluster"), name) };

/** @type {MemberColumn} */
export const ROLE = {
  title: "Role",
  value: (member) =>
    capitalize(member.role) + (member.leader && hasQuorum(member) ? " (leader)" : ""),
};

/** @type {MemberColumn} */
export const STATUS = { title: "Status", cell: (member) => badge(...statusOf(member)) };

/** @type {MemberColumn} */
export const DETAILED_STATUS = {
  ...STATUS,
  cell: (member) => [
    badge(...statusOf(member)),
    h("small", { class: "cell-note" }, statusNote(member)),
  ],
};

/** @type {MemberColumn} */
export const VERSION = { title: "Version", value: ({ release }) => release };

/** @type {MemberColumn} */
export const UPTIME = {
  title: "Uptime",
  optional: true,
  cell: ({ uptime_seconds: seconds }) => seconds != null && duration(seconds),
};

/** @type {MemberColumn} */
export const LAG = {
  title: "Replication lag",
  cell: ({ replication_lag_entries: entries }) => {
    if (entries == null) return null;
    const text = count(entries, "entry", "entries");
    return entries > LAG_WARNING_ENTRIES ? badge("warning", text) : text;
  },
};

/**
 * @param {Api["Redundancy"] | undefined} redundancy
 * @param {number} id
 */
export const stopCheckOf = (redundancy, id) =>
  redundancy?.members.find(({ member }) => member === id);

/**
 * @param {Api["Redundancy"] | undefined} redundancy
 * @returns {MemberColumn}
 */
export const safeToStopColumn = (redundancy) => ({
  title: "Safe to stop",
  cell: ({ id }) => {
    const check = stopCheckOf(redundancy, id);
    if (!check) return muted("Unknown");
    return check.can_stop ? badge("good", "Yes") : badge("warning", "No");
  },
});
