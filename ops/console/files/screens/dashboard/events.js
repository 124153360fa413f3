// The latest cluster events, so that a failover is noticed even after its alert has cleared.

import { card } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { badge, link, timestamp } from "../../components/text.js";
import { href } from "../../lib/location.js";

const EVENTS = 4;

/** @type {import("../../components/table.js").Column<import("../events/event-log.js").Entry>[]} */
const COLUMNS = [
  { title: "Time", cell: ({ at }) => timestamp(at) },
  { title: "Event", cell: ({ tone, title }) => badge(tone, title) },
  { title: "Subject", value: ({ member_name, details }) => member_name ?? details },
];

/** @param {import("../events/event-log.js").Events} events */
export function eventsCard(events) {
  const label = "Recent events";
  return card(
    { title: label, actions: link(href("events"), "All events") },
    whenLoaded(events, (rows) =>
      rows.length
        ? table(rows.slice(0, EVENTS), { label, columns: COLUMNS })
        : emptyState("No events yet"),
    ),
  );
}
