// The timeline and the list of cluster events.

import { segmented } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, link } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { setParams } from "../../lib/location.js";
import { localPage } from "../../lib/paging.js";
import { POLL_SECONDS, staleSince } from "../../lib/status.js";
import { DAY, HOUR, MINUTE, now, shortTime } from "../../lib/time.js";
import { whenInCluster } from "../cluster/membership.js";
import { EventLog } from "./event-log.js";
import { buildLanes } from "./lanes.js";
import { TIME } from "./time-column.js";
import { timeline } from "./timeline.js";

/** @import { Entry } from "./event-log.js" */

const DEFAULT_RANGE = { name: "24h", text: "24 h", seconds: DAY };
const RANGES = [
  { name: "15m", text: "15 min", seconds: 15 * MINUTE },
  { name: "1h", text: "1 h", seconds: HOUR },
  DEFAULT_RANGE,
  { name: "7d", text: "7 d", seconds: 7 * DAY },
  { name: "30d", text: "30 d", seconds: 30 * DAY },
];

/** @type {import("../../components/form.js").Choices} */
const TYPES = [
  ["", "All events"],
  ["members", "Members"],
  ["changes", "Changes"],
  ["conflicts", "Conflicts"],
];

/** @param {Entry} entry */
function typeOf({ lease, lease6, host, revision }) {
  if (lease || lease6) return "conflicts";
  return host || revision ? "changes" : "members";
}

/** @type {import("../../components/table.js").Column<Entry>[]} */
const COLUMNS = [
  TIME,
  {
    title: "Event",
    sort: "event",
    value: ({ title }) => title,
    cell: ({ tone, title }) => badge(tone, title),
  },
  { title: "Member", sort: "member", value: ({ member_name }) => member_name },
  {
    title: "Details",
    value: ({ details }) => details,
    cell: ({ details, target }) => (target ? link(target, details) : details),
  },
];

/**
 * @param {View} view
 * @param {EventLog} log
 * @param {Api["Cluster"]} cluster
 */
function timelineCard(view, { entries, since }, { members }) {
  if (since == null) return null;
  const range = RANGES.find(({ name }) => name === view.params.get("range")) ?? DEFAULT_RANGE;
  // The browser's clock may be behind the cluster's.
  const to = Math.max(staleSince ?? now(), (entries[0]?.at ?? since) + 1);
  const period = { from: Math.max(since, to - range.seconds), to };
  const choices = RANGES.map(({ name, text }) => /** @type {const} */ ([name, text]));
  const picker = segmented("Time range", choices, range.name, (name) => {
    setParams({ range: name });
    view.redraw();
  });
  const start = period.from === since && h("small", {}, `Recorded since ${shortTime(since)}`);
  return card(
    { title: "Timeline", actions: [start, picker] },
    timeline(buildLanes(entries.toReversed(), members, period), period),
  );
}

/** @param {View} view */
export function clusterEventsTab(view) {
  const log = new EventLog();
  const list = new List(view, {
    label: "Events",
    columns: COLUMNS,
    filters: [{ name: "type", label: "Event type", choices: TYPES }],
    stacked: true,
    seconds: POLL_SECONDS,
    rowKey: ({ id, kind }) => `${id} ${kind}`,
    load: async (query, { type }, signal) => {
      await log.refresh(signal);
      return localPage(
        log.entries.filter((entry) => !type || typeOf(entry) === type),
        COLUMNS,
        query,
      );
    },
    empty: () => emptyState("No events yet", { icon: "events" }),
  });
  view.followStatus();
  return () =>
    whenInCluster((cluster) => [
      timelineCard(view, log, cluster),
      card({ title: "Recent events" }, list.render()),
    ]);
}
