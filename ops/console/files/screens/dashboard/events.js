// The latest cluster events, so that a failover is noticed even after its alert has cleared.

import { card } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { badge, link, timestamp } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { EventLog } from "../events/event-log.js";

const EVENTS = 4;
const POLL_SECONDS = 10;

/** @type {import("../../components/table.js").Column<import("../events/event-log.js").Entry>[]} */
const COLUMNS = [
  { title: "Time", cell: ({ at }) => timestamp(at) },
  { title: "Event", cell: ({ tone, title }) => badge(tone, title) },
  { title: "Subject", value: ({ member_name, details }) => member_name ?? details },
];

/**
 * Returns the function that draws the card.
 * @param {View} view
 */
export function eventsCard(view) {
  const label = "Recent events";
  const log = new EventLog();
  const events = view.load(
    (signal) => log.refresh(signal).then(() => log.entries.slice(0, EVENTS)),
    POLL_SECONDS,
  );
  return () =>
    card(
      { title: label, actions: link(href("events"), "All events") },
      whenLoaded(events, (rows) =>
        rows.length ? table(rows, { label, columns: COLUMNS }) : emptyState("No events yet"),
      ),
    );
}
