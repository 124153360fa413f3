// The key figures at the top of the dashboard.

import { figures } from "../../components/layout.js";
import { liveFigure } from "../../components/live-figure.js";
import { link } from "../../components/text.js";
import { NONE, count, decimal, number, rate } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { MINUTE, shortTime } from "../../lib/time.js";
import { isServing, withoutFailover } from "../cluster/columns.js";

/** @import { Figure } from "../../components/layout.js" */

/**
 * @param {string} label
 * @param {Tone} tone
 * @param {string} state
 * @param {string | null} [note]
 * @returns {Figure}
 */
const stateFigure = (label, tone, state, note) => liveFigure({ label, tone, value: state, note });

/**
 * @param {Api["Cluster"]} cluster
 * @param {Api["Verdict"]} verdict
 */
function service({ members, mode, config_revision }, verdict) {
  const servers = members.filter(({ role }) => role === "server");
  const active = servers.filter(isServing).length;
  if (config_revision === 0)
    return stateFigure("Service", "neutral", "Not started", verdict.headline);
  const isCritical = verdict.items.some(({ severity }) => severity === "critical");
  const lacksReport = verdict.items.some(
    ({ kind, member }) => kind === "no_report" && servers.some(({ id }) => id === member),
  );
  if (!verdict.all_served && lacksReport && !isCritical)
    return stateFigure("Service", "warning", "Unknown", verdict.headline);
  if (!verdict.all_served)
    return stateFigure("Service", "critical", active ? "Impaired" : "Down", verdict.headline);
  const note = `${active} of ${count(servers.length, "server")} active`;
  return mode === "isolated" || isCritical
    ? stateFigure("Service", "warning", "At risk", note)
    : stateFigure("Service", "good", "Healthy", note);
}

/**
 * @param {Api["Cluster"]} cluster
 * @param {Api["Verdict"]} verdict
 * @param {Api["RelayAgents"]} [relays]
 */
function redundancy({ members }, verdict, relays) {
  const label = "Redundancy";
  const single = withoutFailover(members);
  if (single) return liveFigure(single);
  const agents = relays ? relays.total - relays.counts.exempt : 0;
  const coverage = `${number(relays?.counts.covered ?? 0)} of ${count(agents, "relay agent")} covered`;
  if (verdict.redundant)
    return stateFigure(label, "good", "Healthy", agents ? coverage : "Any one member can fail");
  const reachable = members.filter(({ contact }) => contact).length;
  if (reachable < members.length)
    return stateFigure(
      label,
      "warning",
      "Degraded",
      `${reachable} of ${members.length} members reachable`,
    );
  return stateFigure(
    label,
    "warning",
    "Degraded",
    relays?.counts.not_covered ? coverage : "Not every member is safe to stop",
  );
}

/** @param {Api["Activity"]} [activity] */
function activeLeases(activity) {
  const label = "Active leases";
  if (!activity?.leases) return { label, value: NONE };
  const { ipv4, ipv6, prefixes } = activity.leases;
  return {
    label,
    value: number(ipv4 + ipv6 + prefixes),
    note: `${number(ipv4)} IPv4 · ${number(ipv6 + prefixes)} IPv6`,
  };
}

/**
 * @param {Api["ActivityPoint"][]} points
 * @param {(point: Api["ActivityPoint"]) => number} value
 */
const sum = (points, value) => points.reduce((total, point) => total + value(point), 0);

/** @param {Api["ActivityPoint"][]} points */
const lastMinute = (points) =>
  points.filter(({ at }) => at > points[points.length - 1].at - MINUTE);

/** @param {Api["ActivityPoint"][]} points */
function grantRate(points) {
  const label = "Leases granted";
  if (!points.length) return { label, value: NONE };
  const recent = lastMinute(points);
  const perSecond =
    sum(recent, (point) => point.granted4 + point.granted6) / sum(recent, (point) => point.seconds);
  const refused = sum(points, (point) => point.refused + point.unserved);
  const note = link(
    href("unserved"),
    `${number(refused)} refused since ${shortTime(points[0].at)}`,
  );
  return { label, value: rate(perSecond), note };
}

/** @param {Api["ActivityPoint"][]} points */
function latency(points) {
  const label = "ACK latency, p99";
  const { p99_seconds, p50_seconds } =
    lastMinute(points).findLast((point) => point.p99_seconds != null) ?? {};
  if (p99_seconds == null || p50_seconds == null)
    return { label, value: NONE, note: "No recent replies" };
  return {
    label,
    value: `${decimal(p99_seconds * 1000)} ms`,
    note: `p50 ${decimal(p50_seconds * 1000)} ms`,
  };
}

/**
 * @param {{cluster: Api["Cluster"], verdict: Api["Verdict"]}} status
 * @param {Api["Activity"]} [activity]
 * @param {Api["RelayAgents"]} [relays]
 */
export function keyFigures({ cluster, verdict }, activity, relays) {
  const points = activity?.points ?? [];
  return figures([
    service(cluster, verdict),
    redundancy(cluster, verdict, relays),
    activeLeases(activity),
    grantRate(points),
    latency(points),
  ]);
}
