// Shows recent messages, and why a server refused them.

import { notice } from "../../components/layout.js";
import { LocalList } from "../../components/local-list.js";
import { emptyState } from "../../components/states.js";
import { badge, lines, mono, muted, rich, timestamp } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { capitalize, joinNames, number } from "../../lib/format.js";
import { isoTime, zonedTime } from "../../lib/time.js";
import { isForOtherServer, lastMessages, senderKey, senderOf } from "./messages.js";
import { uniqueBy } from "./model.js";

/** @import { Message } from "./messages.js" */
/** @typedef {import("../../components/table.js").Column<Message>} Column */

/** @param {Message} message */
export const protocolOf = ({ isIpv6 }) => (isIpv6 ? "DHCPv6" : "DHCPv4");

/**
 * Spells a message type as the RFCs do.
 * @param {string} type
 * @param {boolean} isIpv6
 */
function typeName(type, isIpv6) {
  if (isIpv6 || type === "unreadable") return capitalize(type.replaceAll("_", "-"));
  return type === "bootp" ? "BOOTP" : `DHCP${type.toUpperCase()}`;
}

/** @param {Message} message */
function replyBadge(message) {
  const { reply, reason, isIpv6 } = message;
  const name = reply ? typeName(reply, isIpv6) : "No reply";
  if (reason && !isForOtherServer(message)) return badge("warning", name);
  return badge(reply ? "good" : "neutral", name);
}

/** @param {Message} message */
function details({ reply, address, prefix, advice }) {
  const assigned = reply && reply !== "nak" ? [mono(address), mono(prefix)] : [];
  return lines([...assigned, advice && muted(rich(advice))]);
}

/** @type {Column} */
export const TIME = {
  title: "Time",
  sort: "time",
  value: ({ at }) => isoTime(at),
  cell: ({ at }) => timestamp(at),
};

/** @type {Column[]} */
const COLUMNS = [
  TIME,
  { title: "Protocol", optional: true, value: protocolOf },
  {
    title: "Message",
    sort: "message",
    value: ({ message }) => message,
    cell: ({ message, isIpv6, count }) => [
      typeName(message, isIpv6),
      count > 1 && muted(` ×${number(count)}`),
    ],
  },
  { title: "Reply", sort: "reply", value: ({ reply }) => reply, cell: replyBadge },
  {
    title: "Details",
    value: ({ advice, address, prefix }) => advice ?? address ?? prefix,
    cell: details,
  },
  { title: "Server", sort: "server", optional: true, value: ({ server }) => server },
];

/** @param {View} view */
export const messageList = (view) =>
  new LocalList(view, {
    label: "Recent messages",
    key: "messages",
    columns: COLUMNS,
    stacked: true,
    pageSize: 10,
    exportColumns: [
      ...COLUMNS,
      { title: "Client", value: senderOf },
      { title: "Relay agent", value: ({ relay }) => relay },
      { title: "Count", value: ({ count }) => count },
    ],
    rowKey: (item) => `${senderKey(item)} ${item.member} ${item.message} ${item.reason}`,
    empty: () =>
      emptyState("No recent messages", {
        text: "Servers keep only their latest messages, and discard them on restart.",
      }),
  });

/** @param {Api["Wait"]} wait */
export const holdText = ({ until, scope, statement, command }) =>
  h(
    "p",
    {},
    rich(
      `Held${until ? ` until ${zonedTime(until)}` : ""}: ${scope}. If ${statement}, run \`${command}\`.`,
    ),
  );

/**
 * One notice for each reason why a client's last message was refused.
 * @param {Message[]} messages
 * @param {Api["Wait"] | null} [shownHold] a hold that the page already shows
 */
export function refusalNotices(messages, shownHold) {
  const refusals = lastMessages(messages).filter(({ reason }) => reason);
  return uniqueBy(refusals, ({ isIpv6, reason }) => `${isIpv6} ${reason}`).map((message) =>
    notice(
      "warning",
      h("strong", {}, `The last ${protocolOf(message)} request was not served`),
      h("p", {}, rich(message.advice ?? "")),
      message.wait && message.wait.command !== shownHold?.command && holdText(message.wait),
    ),
  );
}

/** @param {string[]} servers */
export const unreachableNotice = (servers) =>
  servers.length > 0 &&
  notice("warning", `Messages may be missing: ${joinNames(servers)} could not be queried.`);
