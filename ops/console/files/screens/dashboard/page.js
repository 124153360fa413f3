// The dashboard: are all clients served, and would they be if a member failed?

import { button, segmented } from "../../components/button.js";
import { card, columns, pageHeader, stack } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { link, rich } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { href, setParams } from "../../lib/location.js";
import { hasRole } from "../../lib/session.js";
import { CACHED, POLL_SECONDS, staleSince, status } from "../../lib/status.js";
import { NAME, ROLE, STATUS, UPTIME, safeToStopColumn } from "../cluster/columns.js";
import { watchEvents } from "../events/event-log.js";
import { loadActivity } from "./activity.js";
import { alertsCard } from "./alerts.js";
import { activityCharts } from "./charts.js";
import { eventsCard } from "./events.js";
import { keyFigures } from "./figures.js";
import { poolsCard } from "./pools.js";

const RANGES = /** @type {const} */ ([
  ["15m", "15 min"],
  ["1h", "1 h"],
  ["24h", "24 h"],
]);
const RELAYS_POLL_SECONDS = 10;

function firstSteps() {
  const text = rich(
    "Add a subnet to start serving clients. To migrate from another server, run `leasehold import`.",
  );
  const actions =
    hasRole("network") &&
    button("Add subnet", href("edit-subnet"), { kind: "primary", icon: "add" });
  return card(
    { key: "first-steps" },
    emptyState("No subnets yet", { icon: "subnets", text, actions }),
  );
}

/**
 * @param {Api["Member"][]} members
 * @param {Api["Redundancy"]} [redundancy]
 */
function membersCard(members, redundancy) {
  const label = "Cluster members";
  const columns = [
    NAME,
    { ...ROLE, optional: true },
    STATUS,
    { ...UPTIME, optional: true },
    safeToStopColumn(redundancy),
  ];
  return card(
    { title: label, actions: link(href("cluster"), "Manage") },
    table(members, { label, columns, rowKey: ({ id }) => id }),
  );
}

/** @param {View} view */
export default function dashboard(view) {
  const range = () =>
    (RANGES.find(([value]) => value === view.params.get("range")) ?? RANGES[0])[0];
  const activity = view.load((signal) => loadActivity(range(), signal), POLL_SECONDS);
  const redundancy = view.load(
    (signal) => api.get("/v1/cluster/redundancy", { query: CACHED, signal }),
    POLL_SECONDS,
  );
  const relays = view.load(
    (signal) => api.get("/v1/cluster/relays", { query: { cached: true, limit: 1 }, signal }),
    RELAYS_POLL_SECONDS,
  );
  const events = watchEvents(view);
  const drawCharts = activityCharts(view, activity, events);
  const drawPools = poolsCard(view);

  /** @param {string} value */
  function chooseRange(value) {
    setParams({ range: value });
    activity.reload();
  }

  /** @param {Api["Cluster"]} cluster */
  const details = ({ members, config_revision }) => [
    config_revision > 0 ? drawCharts() : firstSteps(),
    // An outdated "safe to stop" could cause an outage.
    columns(
      stack(
        membersCard(members, redundancy.error || staleSince ? undefined : redundancy.data),
        eventsCard(events),
      ),
      config_revision > 0 && drawPools(),
    ),
  ];

  view.followStatus();
  view.show(() => [
    pageHeader("Dashboard", { actions: segmented("Time range", RANGES, range(), chooseRange) }),
    whenLoaded(status, (current) => [
      keyFigures(current, activity.data?.figures, relays.data),
      alertsCard(current.verdict.items),
      current.cluster.members.length > 0 && details(current.cluster),
    ]),
  ]);
}
