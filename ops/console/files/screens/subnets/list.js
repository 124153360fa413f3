// One list of IPv4 subnets, IPv6 subnets and prefix pools.

import { button } from "../../components/button.js";
import { card, pageHeader, row } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { tag, timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { href, subnetHref } from "../../lib/location.js";
import { hasRole, may } from "../../lib/session.js";
import { date, isoTime } from "../../lib/time.js";
import { AVAILABLE, NAME, PREFIX, USED } from "./columns.js";
import { KINDS, editHref, mayEdit, nameOf } from "./kinds.js";

/** @import { Column } from "./columns.js" */

const POLL_SECONDS = 15;

/** @type {Array<[Api["UtilizationKind"], string]>} */
const KIND_CHOICES = [
  ["subnet4", "IPv4 subnets"],
  ["subnet6", "IPv6 subnets"],
  ["prefix_pool", "Prefix pools"],
];

/** @type {Column} */
const TYPE = { title: "Type", optional: true, value: ({ kind }) => KINDS[kind].title };

/** @type {Column} */
const VLAN = { title: "VLAN", sort: "vlan", optional: true, value: ({ vlan }) => vlan };

/** @type {Column} */
const LABELS = {
  title: "Labels",
  optional: true,
  value: ({ labels }) => labels.join(" "),
  cell: ({ labels }) => labels.length > 0 && row(labels.map(tag)),
};

const DESCRIPTION = [NAME, PREFIX, TYPE, VLAN, LABELS];

/** @type {Column} */
const FULL_BY = {
  title: "Full by",
  sort: "exhaustion",
  optional: true,
  numeric: true,
  value: ({ full_at }) => full_at && isoTime(full_at),
  cell: ({ full_at }) => full_at && timestamp(full_at, date),
};

/** @type {Column} */
const EDIT = {
  title: "Actions",
  actions: true,
  cell: (subnet) =>
    mayEdit(subnet) &&
    button("Edit", editHref(subnet), { kind: "link", label: `Edit ${nameOf(subnet)}` }),
};

/** @type {Column[]} */
const EXPORTED = [
  // Scripts rely on the headings and order of 0.2.0, so add new columns at the end.
  PREFIX,
  NAME,
  VLAN,
  { title: "VPN (VRF)", value: ({ vpn }) => vpn },
  LABELS,
  { title: "Note", value: ({ note }) => note },
  { title: "Pool size", value: ({ size }) => size },
  { ...USED, title: "In use, %" },
  { title: "Free", value: ({ free }) => free },
  TYPE,
  { title: "Shared network", value: ({ network }) => network },
  { title: "Pools", value: ({ pools }) => pools.join(" ") },
  { title: "Active leases", value: ({ active_leases }) => active_leases },
  FULL_BY,
  AVAILABLE,
  { title: "Held", value: ({ held }) => held },
];

const actions = () => [
  may("network") && button("Add prefix pool", href("edit-subnet", { kind: "prefix_pool" })),
  hasRole("network") && button("Add subnet", href("edit-subnet"), { kind: "primary", icon: "add" }),
];

/** @param {View} view */
export default function subnets(view) {
  const list = new List(view, {
    label: "Subnets",
    placeholder: "Filter by name, prefix, VLAN, label or VPN",
    columns: [...DESCRIPTION, USED, AVAILABLE, FULL_BY, ...(hasRole("network") ? [EDIT] : [])],
    exportColumns: EXPORTED,
    rowKey: (subnet) => subnetHref(subnet),
    filters: [{ name: "kind", label: "Type", choices: [["", "All types"], ...KIND_CHOICES] }],
    seconds: POLL_SECONDS,
    load(query, filters, signal) {
      const kind = KIND_CHOICES.find(([value]) => value === filters.kind)?.[0];
      return api.get("/v1/utilization", { query: { ...query, kind }, signal });
    },
    empty: () =>
      emptyState("No subnets yet", {
        icon: "subnets",
        text: "Clients are not served until a subnet is added.",
      }),
  });
  view.show(() => [pageHeader("Subnets", { actions: actions() }), card({}, list.render())]);
}
