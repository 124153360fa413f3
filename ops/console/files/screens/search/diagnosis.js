// Explains why a client has no lease, from its recent messages and past leases.

import { button } from "../../components/button.js";
import { card, columns, facts, notice } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { mono } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { may, session } from "../../lib/session.js";
import { historyKeys, loadRecords } from "../history/records.js";
import { recordList } from "../history/table.js";
import { subnetLink } from "../leases/columns.js";
import { findSubnet } from "../leases/lookup.js";
import { messageList, refusalNotices, unreachableNotice } from "../leases/message-list.js";
import { POLL_SECONDS, lastMessages, loadMessages } from "../leases/messages.js";
import { identifierKeys } from "./keys.js";

/** @import { Message } from "../leases/messages.js" */

const NOT_SEEN =
  "No lease, reservation, subnet or recent message matches. If this client is requesting an " +
  "address, search for its MAC address or DUID, and check its link, VLAN and relay agent.";

/**
 * @param {Message} message
 * @param {boolean} mayReserve
 */
function clientCards(message, mayReserve) {
  const { mac, duid, vpn, subnet } = message;
  // A token with a label can only add reservations that are restricted to its subnets.
  const form = href("reservation", { mac, duid, vpn, subnet: may("operate") ? null : subnet });
  const actions = mayReserve && button("Add reservation", form, { kind: "link" });
  const client = facts([
    ["MAC", mono(mac)],
    ["DUID", mono(duid)],
    ["Client ID", mono(message.client_id)],
    ["Classes", message.classes?.join(", ")],
  ]);
  const network = facts([
    ["Subnet", subnetLink(message) ?? "None"],
    ["VPN (VRF)", vpn],
    ["Relay agent", mono(message.relay)],
    [message.isIpv6 ? "Interface ID" : "Circuit ID", mono(message.circuit_id)],
    ["Remote ID", mono(message.remote_id)],
  ]);
  return columns(card({ title: "Client", actions }, client), card({ title: "Network" }, network));
}

/** @param {Message[]} messages */
function explanation(messages) {
  const refusals = refusalNotices(messages);
  if (refusals.length) return refusals;
  const isOffered = lastMessages(messages).some(
    ({ reply }) => reply === "offer" || reply === "advertise",
  );
  return (
    isOffered &&
    notice(
      "info",
      "The client has not accepted its offer. Check whether replies reach it, and whether another DHCP server is responding.",
    )
  );
}

/**
 * Each key costs a query to every server, so relay options are tried only if no client matches.
 * @param {string} text
 * @param {AbortSignal} signal
 */
async function findMessages(text, signal) {
  const keys = identifierKeys(text);
  const clientKeys = keys.filter(({ mac, client_id, duid }) => mac || client_id || duid);
  const byClient = await loadMessages(clientKeys, signal);
  if (byClient.items.length) return byClient;
  const relayKeys = keys.filter((key) => !clientKeys.includes(key));
  const { items, unreachable } = await loadMessages(relayKeys, signal);
  return { items, unreachable: [...new Set([...byClient.unreachable, ...unreachable])] };
}

function noResults() {
  const actions = button("View unserved clients", href("unserved"));
  return card({}, emptyState("No results", { icon: "search", text: NOT_SEEN, actions }));
}

/**
 * Returns the function that draws the diagnosis.
 * @param {View} view
 * @param {string} text
 * @param {boolean} hasMatches whether the page shows other results
 */
export function diagnosis(view, text, hasMatches) {
  const [messages, records] = [
    messageList(view),
    recordList(view, { label: "Past leases", key: "past" }),
  ];
  const recent = view.load(async (signal) => {
    const { items, unreachable } = await findMessages(text, signal);
    const last = lastMessages(items).at(0) ?? items.at(0);
    const subnet =
      session.label && last?.subnet
        ? await findSubnet({ prefix: last.subnet, vpn: last.vpn }, signal)
        : null;
    await messages.setRows(items);
    return { last, unreachable, mayReserve: !hasMatches && may("operate", subnet?.labels) };
  }, POLL_SECONDS);
  const past = view.load(async (signal) => {
    const { items } = await loadRecords(historyKeys(text), null, signal);
    await records.setRows(items);
    return items;
  });

  return () => [
    whenLoaded(recent, ({ last, unreachable, mayReserve }) => [
      unreachableNotice(unreachable),
      explanation(messages.rows),
      last && [
        clientCards(last, mayReserve),
        card({ title: "Recent messages" }, messages.render()),
      ],
      !last && !hasMatches && past.data?.length === 0 && noResults(),
    ]),
    whenLoaded(
      past,
      (items) => items.length > 0 && card({ title: "Past leases" }, records.render()),
    ),
  ];
}
