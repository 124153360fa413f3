// The Relay agents screen: which relay agent reaches which server.

import { card, figures, notice, pageHeader } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { count, joinNames, number } from "../../lib/format.js";
import { status } from "../../lib/status.js";
import { isServing } from "../cluster/columns.js";
import { whenInCluster } from "../cluster/membership.js";
import { COVERAGE, relayColumns } from "./columns.js";

const KINDS = /** @type {Api["RelayCoverage"][]} */ (Object.keys(COVERAGE));

/**
 * The counts do not tell which relay agents depend on an inactive server, so any of them may.
 * @param {Api["RelayCounts"]} counts
 * @param {Api["Cluster"]} cluster
 */
function coverageFigures(counts, { members }) {
  const inactive = members.filter((member) => member.role === "server" && !isServing(member));
  const looks = { ...COVERAGE };
  if (inactive.length) {
    const note = `Counts paths to ${count(inactive.length, "inactive server")}`;
    looks.covered = { ...COVERAGE.covered, tone: "warning", note };
  }
  const items = KINDS.filter((kind) => kind !== "exempt" || counts.exempt > 0).map((kind) => {
    const { label, note, tone } = looks[kind];
    return { label, note, value: number(counts[kind]), tone: counts[kind] ? tone : undefined };
  });
  return figures(items);
}

/**
 * @param {Api["RelayCounts"]} counts
 * @param {Api["Cluster"]} cluster
 */
function advice({ not_covered: uncovered }, { members }) {
  if (members.filter(isServing).length < 2)
    return notice(
      "warning",
      h("strong", {}, "No failover."),
      " Fewer than two servers are active.",
    );
  if (!uncovered) return null;
  const names = members.filter(({ role }) => role === "server").map(({ name }) => name);
  return notice(
    "warning",
    h("strong", {}, `${count(uncovered, "relay agent has", "relay agents have")} no failover.`),
    ` Configure helper addresses for ${joinNames(names)}, and check the routes in both directions.`,
  );
}

const noRelays = () =>
  emptyState("No relay agents yet", {
    icon: "relays",
    text: "Relay agents and directly attached links appear when their clients send requests.",
  });

/** @param {View} view */
export default function (view) {
  /** @type {Api["RelayCounts"] | undefined} */
  let counts;
  const list = new List(view, {
    label: "Relay agents",
    placeholder: "Filter by address, subnet or VPN",
    get columns() {
      return relayColumns(status.data?.cluster.members ?? []);
    },
    stacked: true,
    seconds: 5,
    rowKey: ({ address, vpn, direct }) => [address, vpn, direct].join(),
    load: async ({ sort = "coverage", ...query }, _, signal) => {
      const page = await api.get("/v1/cluster/relays", {
        query: { ...query, sort, cached: true },
        signal,
      });
      counts = page.counts;
      return page;
    },
    empty: noRelays,
  });
  view.followStatus();
  view.show(() => [
    pageHeader("Relay agents"),
    whenInCluster((cluster) => [
      counts && coverageFigures(counts, cluster),
      counts && advice(counts, cluster),
      card({ key: "matrix" }, list.render()),
    ]),
  ]);
}
