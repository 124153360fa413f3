// Clients whose last request did not result in a lease.

import { card, notice } from "../../components/layout.js";
import { LocalList } from "../../components/local-list.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { lines, mono, rich, vpnTag } from "../../components/text.js";
import { count } from "../../lib/format.js";
import { HOUR } from "../../lib/time.js";
import { searchLink, subnetLink } from "./columns.js";
import { leasesHeader } from "./header.js";
import { TIME, protocolOf, unreachableNotice } from "./message-list.js";
import { POLL_SECONDS, lastMessages, loadMessages, senderKey, senderOf } from "./messages.js";

/** @import { Message } from "./messages.js" */

/** A server reports at most this many clients of each family. */
const REPORT_LIMIT = 50;

/**
 * The first sentence of the advice. The client's page shows the rest.
 * @param {Message} message
 */
const causeOf = ({ advice, reason }) => advice?.split(/(?<=\.) /)[0] ?? reason ?? "";

/** @type {import("../../components/table.js").Column<Message>[]} */
const COLUMNS = [
  {
    title: "Client",
    sort: "client",
    value: senderOf,
    cell: (item) => lines([searchLink(senderOf(item)), vpnTag(item.vpn)]),
  },
  { title: "Protocol", sort: "protocol", optional: true, value: protocolOf },
  { title: "Reason", sort: "reason", value: causeOf, cell: (item) => rich(causeOf(item)) },
  {
    title: "Relay agent",
    sort: "relay",
    value: ({ relay }) => relay,
    cell: ({ relay }) => mono(relay),
  },
  {
    title: "Subnet",
    sort: "subnet",
    optional: true,
    value: ({ subnet }) => subnet,
    cell: subnetLink,
  },
  { title: "Attempts", sort: "count", optional: true, numeric: true, value: (item) => item.count },
  { ...TIME, title: "Last seen", numeric: true },
];

/**
 * A DHCPNAK does not count, because the client then starts over.
 * @param {Message} message
 */
const isUnserved = (message) =>
  senderOf(message) &&
  message.seconds_ago < HOUR &&
  message.reason &&
  (message.isIpv6 || !message.reply);

/** @param {View} view */
export default function unservedScreen(view) {
  const list = new LocalList(view, {
    label: "Unserved clients",
    key: "clients",
    columns: COLUMNS,
    rowKey: senderKey,
    stacked: true,
    empty: () =>
      emptyState("No unserved clients", {
        icon: "check",
        text: "Requests that never reach a server do not appear here.",
      }),
  });
  const report = view.load(async (signal) => {
    const { items, unreachable } = await loadMessages([{ unserved: true }], signal);
    await list.setRows(lastMessages(items).filter(isUnserved));
    return { unreachable, total: list.rows.length };
  }, POLL_SECONDS);

  view.show(() => [
    leasesHeader("unserved"),
    whenLoaded(report, ({ unreachable, total }) => [
      unreachableNotice(unreachable),
      total >= REPORT_LIMIT &&
        notice(
          "info",
          `There may be more: each server reports up to ${REPORT_LIMIT} clients per protocol.`,
        ),
      card(
        {
          key: "clients",
          title: total ? `${count(total, "client")} in the last hour` : "Last hour",
        },
        list.render(),
      ),
    ]),
  ]);
}
