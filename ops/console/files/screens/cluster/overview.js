// The first tab of the Cluster screen.

import { figures } from "../../components/layout.js";
import { liveFigure } from "../../components/live-figure.js";
import { whenLoaded } from "../../components/states.js";
import { rich } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { count } from "../../lib/format.js";
import { CACHED, POLL_SECONDS, memberName, staleSince } from "../../lib/status.js";
import { duration, now, zonedTime } from "../../lib/time.js";
import { certificatesCard } from "./certificates.js";
import { hasQuorum, isServing, withoutFailover } from "./columns.js";
import { poolHoldsCard } from "./holds.js";
import { membersCard, stopChecksCard } from "./members.js";

/** @import { Figure } from "../../components/layout.js" */

/**
 * @param {Api["Cluster"]} cluster
 * @param {Api["Redundancy"] | undefined} redundancy
 * @returns {Figure}
 */
function redundancyFigure(cluster, redundancy) {
  const label = "Redundancy";
  const single = withoutFailover(cluster.members);
  if (single) return single;
  if (!redundancy) return { label, value: "Unknown", tone: "neutral" };
  const { redundant, members } = redundancy;
  if (redundant)
    return { label, value: "Healthy", tone: "good", note: "Any one member can be stopped" };
  const safe = members.filter(({ can_stop }) => can_stop).length;
  const note = `${safe} of ${count(members.length, "member")} safe to stop`;
  return { label, value: "Degraded", tone: "warning", note };
}

/**
 * @param {Api["Cluster"]} cluster
 * @returns {Figure}
 */
function quorumFigure(cluster) {
  const voters = cluster.members.filter(({ voter }) => voter);
  const reachable = voters.filter(({ contact }) => contact).length;
  const figure = {
    label: "Quorum",
    note: `${reachable} of ${count(voters.length, "voter")} reachable`,
  };
  if (!cluster.members.some(hasQuorum)) return { ...figure, value: "Lost", tone: "critical" };
  if (reachable < voters.length) return { ...figure, value: "Degraded", tone: "warning" };
  return { ...figure, value: "Healthy", tone: "good" };
}

/**
 * @param {Api["Cluster"]} cluster
 * @returns {Figure}
 */
function serversFigure({ members, leader, config_revision, isolated_seconds_left: left }) {
  const servers = members.filter(({ role }) => role === "server");
  const active = config_revision ? servers.filter(isServing).length : 0;
  const leadership = leader == null ? "No leader" : `Leader: ${memberName(leader)}`;
  return {
    label: "Active servers",
    value: `${active} of ${servers.length}`,
    tone: active ? undefined : "critical",
    note: left == null ? leadership : `Can serve for ${duration(left)} without a quorum`,
  };
}

/**
 * @param {Api["Cluster"]} cluster
 * @returns {Figure}
 */
const backupFigure = ({ last_backup: at }) => ({
  label: "Last backup",
  value: at ? `${duration(now() - at)} ago` : "None",
  note: at ? zonedTime(at) : rich("Run `leasehold cluster backup`"),
});

/** @type {import("./page.js").Tab} */
export function overviewTab(view) {
  const redundancy = view.load(
    (signal) => api.get("/v1/cluster/redundancy", { query: CACHED, signal }),
    POLL_SECONDS,
  );
  return (cluster) => {
    // An outdated "safe to stop" could cause an outage.
    const current = redundancy.error || staleSince ? undefined : redundancy.data;
    return [
      figures([
        redundancyFigure(cluster, current),
        liveFigure(quorumFigure(cluster)),
        liveFigure(serversFigure(cluster)),
        backupFigure(cluster),
      ]),
      membersCard(cluster, current),
      whenLoaded(redundancy, () => current && stopChecksCard(current)),
      poolHoldsCard(cluster),
      certificatesCard(cluster),
    ];
  };
}
