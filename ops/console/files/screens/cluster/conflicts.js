// Addresses and prefixes that were assigned to two clients.

import { card } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { localPage } from "../../lib/paging.js";
import { memberName } from "../../lib/status.js";
import { dateTime, isoTime } from "../../lib/time.js";
import { searchLink } from "../leases/columns.js";
import { addressLink } from "./address-link.js";

/** @typedef {Awaited<ReturnType<typeof loadConflicts>>[number]} Conflict */

/** @param {AbortSignal} signal */
async function loadConflicts(signal) {
  const [ipv4, ipv6] = await Promise.all([
    api.get("/v1/conflicts", { signal }),
    api.get("/v1/conflicts6", { signal }),
  ]);
  return [
    ...ipv4.items.map((item) => ({ ...item, address: item.ip, client: item.mac })),
    ...ipv6.items.map((item) => ({ ...item, address: item.prefix, client: item.duid })),
  ].sort((a, b) => b.found - a.found);
}

/** @type {Record<string, string>} */
const CAUSES = {
  merge: "Assigned by two servers",
  resume: "Assigned after resuming service",
  shared_mac: "Shared MAC address",
  replaced: "Replaced device still running",
};

/** @param {Conflict} conflict */
function causeText({ cause, open }) {
  const text = cause ? (CAUSES[cause] ?? cause) : "Unknown";
  return open ? `${text} (open)` : text;
}

/** @type {import("../../components/table.js").Column<Conflict>[]} */
const COLUMNS = [
  {
    title: "Detected",
    sort: "detected",
    value: ({ found }) => isoTime(found),
    cell: ({ found }) => timestamp(found, dateTime),
  },
  {
    title: "Address",
    sort: "address",
    value: ({ address, vpn }) => (vpn ? `${address} in VPN ${vpn}` : address),
    cell: ({ address, vpn }) => addressLink(address, vpn),
  },
  {
    title: "Existing client",
    value: ({ standing }) => standing?.mac,
    cell: ({ standing }) => searchLink(standing?.mac),
  },
  {
    title: "Duplicate client",
    value: ({ client }) => client,
    cell: ({ client }) => searchLink(client),
  },
  { title: "Cause", value: causeText },
  { title: "Granted by", sort: "member", value: ({ member }) => memberName(member) },
  {
    title: "Duplicate expires",
    value: ({ expires }) => expires && isoTime(expires),
    cell: ({ expires }) => (expires ? timestamp(expires) : "Never"),
  },
];

/** @type {import("./page.js").Tab} */
export function conflictsTab(view) {
  const text = "Addresses and prefixes that were assigned to two clients appear here.";
  const list = new List(view, {
    key: "conflicts",
    label: "Conflicts",
    columns: COLUMNS,
    stacked: true,
    seconds: 10,
    rowKey: ({ log_index, vpn, address }) => [log_index, vpn, address].join(),
    load: async (query, _, signal) => localPage(await loadConflicts(signal), COLUMNS, query),
    empty: () => emptyState("No conflicts", { icon: "check", text }),
  });
  return () => card({ title: "Recent conflicts" }, list.render());
}
