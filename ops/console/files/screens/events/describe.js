// The wording of cluster events.

import { count, number } from "../../lib/format.js";
import { href, leaseHref } from "../../lib/location.js";
import { dateTime, duration } from "../../lib/time.js";

/** @import { TimedEvent } from "./lanes.js" */
/** @typedef {{tone: Tone, title: string, details?: string, target?: string}} Description */

/** @type {Record<string, Description | undefined>} */
const FIXED = {
  member_started: { tone: "good", title: "Started" },
  member_stopped: { tone: "neutral", title: "Stopped", details: "Clean shutdown" },
  member_joined: { tone: "good", title: "Joined" },
  member_removed: { tone: "neutral", title: "Removed" },
  member_back: { tone: "good", title: "Reachable" },
  drain_started: { tone: "warning", title: "Drained", details: "Taken out of service" },
  drain_ended: { tone: "good", title: "Undrained", details: "Returned to service" },
  drain_suspended: {
    tone: "warning",
    title: "Drain suspended",
    details: "Returned to service because the last active server stopped",
  },
  leader_elected: { tone: "info", title: "Elected leader" },
  partner_down: {
    tone: "critical",
    title: "Partner-down",
    details: "Continued alone after the other members were declared down",
  },
  gap: { tone: "neutral", title: "Gap", details: "Earlier events are missing on this member" },
};

/** @param {TimedEvent} event */
function lossDetails({ at, until, merged, conflicts }) {
  if (until == null) return "Has not returned";
  const outcome =
    merged + conflicts > 0
      ? `; ${count(merged, "lease")} merged, ${count(conflicts, "conflict")}`
      : "";
  return `Returned after ${duration(until - at)}${outcome}`;
}

/**
 * @param {TimedEvent} event
 * @returns {Description}
 */
function reservationChange({ kind, host, hosts }) {
  const names = hosts > 1 ? `${host} and ${number(hosts - 1)} more` : host;
  const isRemoved = kind === "host_removed";
  return {
    tone: "neutral",
    title: "Reservation",
    details: `${names} ${isRemoved ? "deleted" : "saved"}`,
    target: isRemoved ? undefined : href("reservation", { name: host }),
  };
}

/**
 * @param {TimedEvent} event
 * @param {string | null | undefined} message
 * @returns {Description}
 */
const configurationChange = ({ revision, caller }, message) => ({
  tone: "neutral",
  title: "Configuration",
  details: `Revision ${revision} applied by ${caller}${message ? `: ${message}` : ""}`,
  target: href("configuration", { tab: "revisions", revision }),
});

/**
 * @param {string} address
 * @param {string | null | undefined} vpn
 * @returns {Description}
 */
const conflict = (address, vpn) => ({
  tone: "critical",
  title: "Conflict",
  details: `${address}${vpn ? ` in VPN ${vpn}` : ""} was assigned to two clients`,
  target: leaseHref(address, vpn),
});

/**
 * @param {TimedEvent} event
 * @param {Map<number, string | null | undefined>} messages the change descriptions by revision
 * @returns {Description}
 */
export function describe(event, messages) {
  const { kind, lease, lease6, revision, seconds } = event;
  if (event.backup_time != null)
    return {
      tone: "info",
      title: "Restored",
      details: `Restored from the backup of ${dateTime(event.backup_time)}`,
    };
  if (kind === "member_lost")
    return { tone: "critical", title: "Unreachable", details: lossDetails(event) };
  if (kind === "quorum_restored")
    return {
      tone: "warning",
      title: "Quorum restored",
      details: `No quorum for ${duration(seconds ?? 0)}`,
    };
  if (kind === "config_changed") return configurationChange(event, messages.get(revision ?? 0));
  if (kind === "host_changed" || kind === "host_removed") return reservationChange(event);
  if (kind === "conflict" && lease) return conflict(lease.ip, lease.vpn);
  if (kind === "conflict6" && lease6) return conflict(lease6.prefix, lease6.vpn);
  return FIXED[kind] ?? { tone: "neutral", title: kind };
}
