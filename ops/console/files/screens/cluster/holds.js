// Addresses that are withheld from clients to prevent duplicates.

import { button } from "../../components/button.js";
import { card, facts } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { table } from "../../components/table.js";
import { timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { capitalize, number } from "../../lib/format.js";
import { may } from "../../lib/session.js";
import { status } from "../../lib/status.js";
import { isoTime } from "../../lib/time.js";
import { RESUME_COMMAND, isResumable, resumeService } from "./actions.js";
import { addressLink } from "./address-link.js";
import { hasQuorum } from "./columns.js";

/** @type {Record<Api["WaitKind"], string>} */
const REASONS = {
  ended_lease: "Lease revoked",
  quarantine: "In use by an unknown device",
  hold: "Held for its subscriber",
  lost_server: "Server unreachable or removed",
  lost_journal: "Lease records damaged",
  unseen_leases: "Leases may be missing",
  unseen_leases6: "IPv6 leases may be missing",
  isolation: "No quorum",
  no_authority: "No quorum",
};

/** @param {Api["Wait"]} wait */
const addressOf = ({ ip, prefix }) => ip ?? prefix;

/** @type {import("../../components/table.js").Column<Api["Wait"]>[]} */
const COLUMNS = [
  {
    title: "Addresses",
    value: ({ scope }) => scope,
    cell: (wait) => {
      const address = addressOf(wait);
      return address ? addressLink(address, wait.vpn) : capitalize(wait.scope);
    },
  },
  { title: "Reason", value: ({ kind }) => REASONS[kind] ?? kind },
  {
    title: "Held until",
    value: ({ until }) => until && isoTime(until),
    cell: ({ until }) => (until ? timestamp(until) : "No fixed end"),
  },
];

/**
 * The holds that affect whole pools.
 * @param {Api["Cluster"]} cluster
 */
export function poolHoldsCard(cluster) {
  const { waits = [], available_addresses: available = 0, held_addresses: held = 0 } = cluster;
  if (!waits.length) return null;
  const canResume = may("admin") && hasQuorum(cluster) && waits.some(isResumable);
  const isAdvised = status.data?.verdict.items.some(({ advice }) =>
    advice.includes(RESUME_COMMAND),
  );
  const actions =
    canResume &&
    button(
      "Resume service",
      resumeService,
      isAdvised ? { kind: "danger", small: true } : { kind: "link" },
    );
  return card(
    { title: "Held addresses", actions },
    available !== null &&
      available + held > 0 &&
      facts([
        ["Available IPv4", number(available)],
        ["Held IPv4", number(held)],
      ]),
    table(waits, { label: "Held addresses", columns: COLUMNS, stacked: true }),
  );
}

/**
 * The member scans all leases for these, so they are not polled.
 * @param {View} view
 * @param {"IPv4" | "IPv6"} family
 */
const holdList = (view, family) =>
  new List(view, {
    key: family.toLowerCase(),
    label: `Held ${family} addresses`,
    columns: COLUMNS,
    stacked: true,
    searchable: false,
    rowKey: ({ scope }) => scope,
    load: async ({ after, limit }, _, signal) => {
      const path = family === "IPv4" ? "/v1/waits" : "/v1/waits6";
      const page = await api.get(path, { query: { after, limit }, signal });
      return { ...page, items: page.items.filter(addressOf) };
    },
    empty: () => emptyState(`No individual ${family} addresses are held`),
  });

/** @type {import("./page.js").Tab} */
export function holdsTab(view) {
  const [ipv4, ipv6] = [holdList(view, "IPv4"), holdList(view, "IPv6")];
  return (cluster) => [
    poolHoldsCard(cluster),
    card({ title: "IPv4 addresses" }, ipv4.render()),
    card({ title: "IPv6 addresses and prefixes" }, ipv6.render()),
  ];
}
