// The page of an address or a delegated prefix, with or without a lease.

import { card, columns, notice, pageHeader } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { badge, link, muted, vpnTag } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { hasRole, session } from "../../lib/session.js";
import { zonedTime } from "../../lib/time.js";
import { addressHistory } from "../history/card.js";
import { recordList } from "../history/table.js";
import { addressOf } from "../search/keys.js";
import { isOccupied, mayOperate, pageActions } from "./actions.js";
import { clientCard, dnsFacts, leaseCard, relayCard } from "./cards.js";
import { stateBadge } from "./columns.js";
import {
  findLease,
  loadAddress,
  loadClientMessages,
  loadDnsName,
  loadNeighbours,
  loadSummary,
} from "./lookup.js";
import { holdText, messageList, refusalNotices, unreachableNotice } from "./message-list.js";
import { POLL_SECONDS } from "./messages.js";
import { clientName, isActive, isSameClient } from "./model.js";
import { localLeaseList } from "./table.js";

/** @import { AddressInfo, Target } from "./lookup.js" */
/** @import { Lease } from "./model.js" */

/** @type {[string, string]} */
const BACK = ["Leases", href("leases")];

/** @param {Lease} lease */
function describe(lease) {
  const [name, since] = [clientName(lease), zonedTime(lease.starts)];
  return {
    active: `${lease.kind === "prefix" ? "Delegated" : "Leased"} to ${name}`,
    released: `Released by ${name} at ${since}`,
    declined: `Declined at ${since} because of an address conflict`,
    expired: `The lease of ${name} expired at ${since}`,
    reset: `The lease of ${name} was revoked at ${since}`,
    free: `Unassigned since ${since}. Last used by ${name}`,
  }[lease.state];
}

/** @param {AddressInfo} info */
function header(info) {
  const { address, vpn, lease, owner } = info;
  const badges = [lease ? stateBadge(lease.state) : badge("neutral", "No lease"), vpnTag(vpn)];
  return [
    pageHeader(address, {
      back: BACK,
      badges,
      subtitle: lease && describe(lease),
      actions: pageActions(info),
    }),
    isOccupied(info) &&
      notice(
        "warning",
        `Reserved for ${owner?.name}, which must wait until the current client moves or its lease expires.`,
      ),
    hasRole("operate") &&
      !mayOperate(info) &&
      notice(
        "neutral",
        `Read-only: your token is limited to subnets with the label ${session.label}.`,
      ),
    lease?.wait && notice("info", holdText(lease.wait)),
  ];
}

/**
 * Loads data that depends on the lease separately, so that it cannot delay the rest of the page.
 * @template T
 * @param {View} view
 * @param {Target} target
 * @param {(lease: Lease, signal: AbortSignal) => Promise<T>} load
 * @param {number} [seconds]
 */
const loadForLease = (view, target, load, seconds) =>
  view.load(async (signal) => {
    const lease = await findLease(target, signal);
    return lease ? load(lease, signal) : null;
  }, seconds);

/**
 * @param {AddressInfo} info
 * @param {Api["LeaseSummary"] | null | undefined} summary
 */
function withSummary(info, summary) {
  const { lease } = info;
  // The summary is not polled, so it may describe the previous client.
  return lease && summary && isSameClient(lease, summary)
    ? { ...info, lease: { ...summary, ...lease } }
    : info;
}

/**
 * @param {View} view
 * @param {Target} target
 */
function neighbourCard(view, target) {
  const title = "Other clients with this remote ID";
  const list = localLeaseList(view, { label: title, key: "neighbours", pageSize: 10 });
  const neighbours = loadForLease(view, target, async (lease, signal) => {
    const { items, isTruncated } = await loadNeighbours(lease, signal);
    await list.setRows(items);
    return isTruncated && href("search", { q: lease.remote_id });
  });
  return () =>
    whenLoaded(
      neighbours,
      (more) =>
        list.rows.length > 0 &&
        card({ title, actions: more && link(more, "View all") }, list.render()),
    );
}

/**
 * @param {View} view
 * @param {Target} target
 */
function messageSection(view, target) {
  const list = messageList(view);
  const unreachable = view.load(async (signal) => {
    const messages = await loadClientMessages(target, signal);
    await list.setRows(messages.items);
    return messages.unreachable;
  }, POLL_SECONDS);
  const content = () =>
    whenLoaded(unreachable, (servers) => [unreachableNotice(servers), list.render()]);
  return { list, card: () => card({ title: "Recent messages" }, content()) };
}

/**
 * @param {View} view
 * @param {Target} target
 */
function showAddress(view, target) {
  const others = localLeaseList(view, { label: "Other leases", key: "others" });
  const past = recordList(view, { label: "Past leases", key: "past" });
  const main = view.load(async (signal) => {
    const info = await loadAddress(target, signal);
    await Promise.all([others.setRows(info.otherLeases), past.setRows(info.pastLeases)]);
    return info;
  }, POLL_SECONDS);
  const summary = loadForLease(view, target, loadSummary);
  const dns = loadForLease(view, target, loadDnsName, POLL_SECONDS);
  const messages = messageSection(view, target);
  const drawHistory = addressHistory(view, target);
  const drawNeighbours = neighbourCard(view, target);

  /** @param {AddressInfo} info */
  function draw(info) {
    const { lease, isTruncated } = info;
    const details = lease && [
      clientCard(lease, info),
      relayCard(lease),
      lease.kind !== "prefix" && card({ title: "DNS" }, whenLoaded(dns, dnsFacts)),
    ];
    return [
      header(info),
      !isActive(lease) && refusalNotices(messages.list.rows, lease?.wait),
      columns(leaseCard(info), details),
      others.rows.length > 0 && card({ title: "Other leases of this client" }, others.render()),
      messages.card(),
      drawHistory(),
      past.rows.length > 0 &&
        card(
          { title: "Past leases of this client" },
          past.render(),
          isTruncated && muted("Older leases are on the Lease history page."),
        ),
      drawNeighbours(),
    ];
  }

  view.followStatus();
  view.show(() => [
    !main.data && pageHeader(target.address, { back: BACK }),
    whenLoaded(main, (info) => draw(withSummary(info, summary.data))),
  ]);
}

/** @param {View} view */
export default function leaseScreen(view) {
  const address = addressOf(view.params.get("ip") ?? "");
  if (address) return showAddress(view, { address, vpn: view.params.get("vpn") || null });
  view.show(() => [
    pageHeader("Lease", { back: BACK }),
    card({}, emptyState("The link does not contain a valid IP address")),
  ]);
}
