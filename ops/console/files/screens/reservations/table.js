// The list of reservations, which the subnet and search screens also show.

import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, lines, link, mono, muted, vpnTag } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { leaseHref } from "../../lib/location.js";
import { addressesOf, hostHref, nameOf, withIpv6 } from "./host.js";
import { SETTINGS, settingText } from "./settings.js";

/** @import { Host } from "./host.js" */
/** @typedef {"name" | "key" | "address" | "boot_file" | "class" | "note"} Sort */
/** @typedef {import("../../components/table.js").Column<Host, Sort>} Column */

export const KINDS = /** @type {const} */ ([
  ["address", "With a fixed address"],
  ["ipv6", "With IPv6 settings"],
  ["boot-file", "With a boot file"],
  ["blocked", "Blocked"],
]);

const IDENTIFIERS = /** @type {const} */ ([
  "mac",
  "duid",
  "client-id",
  "circuit-id",
  "remote-id",
  "subscriber-id",
  "relay-id",
]);

/** @param {Host} host */
function identifierCell(host) {
  const items = IDENTIFIERS.flatMap((key) => {
    const { label, read } = SETTINGS[key];
    const values = [read(host) ?? []].flat().map(String);
    return values.map((value) => [key !== "mac" && muted(`${label} `), mono(value)]);
  });
  return lines(items);
}

/** @param {Host} host */
function addressCell(host) {
  const { blocked, vpn } = host;
  const links = addressesOf(host).map((address) => link(leaseHref(address, vpn), mono(address)));
  const state = blocked ? badge("critical", "Blocked") : links.length === 0 && muted("Dynamic");
  return lines([state, ...links, vpnTag(vpn)]);
}

/** @type {Column} */
export const NAME = {
  title: "Name",
  sort: "name",
  value: nameOf,
  cell: (host) => link(hostHref(host), host.name),
};

/** @type {Column[]} */
export const DETAILS = [
  {
    title: "Identifier",
    sort: "key",
    optional: true,
    value: (host) =>
      IDENTIFIERS.map((key) => settingText(SETTINGS[key], host))
        .join(" ")
        .trim(),
    cell: identifierCell,
  },
  {
    title: "Address",
    sort: "address",
    value: (host) => addressesOf(host).join(" "),
    cell: addressCell,
  },
  { title: "Boot file", sort: "boot_file", optional: true, value: (host) => host.boot?.file },
  { title: "Classes", sort: "class", optional: true, value: (host) => host.classes?.join(", ") },
  { title: "Note", sort: "note", optional: true, value: (host) => host.note },
];

/**
 * Without colons, a spreadsheet would read some DUIDs as numbers.
 * @param {Host} host
 */
const withDuidColons = (host) =>
  withIpv6(host, { duid: host.ipv6?.duid?.map((duid) => duid.replace(/\w\w(?=\w)/g, "$&:")) });

/** @type {Column[]} */
export const EXPORT_COLUMNS = Object.entries(SETTINGS).map(([title, setting]) => ({
  title,
  value: (host) => settingText(setting, setting === SETTINGS.duid ? withDuidColons(host) : host),
}));

/**
 * @param {View} view
 * @param {{subnet?: string | null, vpn?: string | null, text?: string} & Partial<import("../../components/list.js").ListOptions<Host, Sort>>} options
 *   an empty `vpn` selects the global address space, and an absent one selects all
 * @returns {List<Host, Sort>}
 */
export function reservationList(view, { subnet, vpn, text, ...options }) {
  return new List(view, {
    label: "Reservations",
    placeholder: "Name, MAC, DUID, address or note",
    columns: [NAME, ...DETAILS],
    exportColumns: EXPORT_COLUMNS,
    rowKey: nameOf,
    empty: () => emptyState("No reservations in the host database"),
    load: (page, filters, signal) => {
      const kind = KINDS.find(([value]) => value === filters.kind)?.[0];
      const query = { ...page, subnet, vpn, kind, text: [text, page.text].join(" ").trim() };
      return api.get("/v1/search/hosts", { query, signal });
    },
    ...options,
  });
}
