// Lists of leases, which other screens also embed.

import { List } from "../../components/list.js";
import { LocalList } from "../../components/local-list.js";
import { emptyState } from "../../components/states.js";
import { api } from "../../lib/api.js";
import { COLUMNS, EXPORT_COLUMNS, EXPORT_COLUMNS6, SUBNET, VENDOR } from "./columns.js";
import { leaseKey } from "./model.js";

const KINDS = /** @type {const} */ ([
  ["ipv4", "IPv4"],
  ["ipv6", "IPv6"],
  ["prefix", "Prefixes"],
]);
const KIND_FILTER = /** @type {const} */ ({
  name: "kind",
  label: "Type",
  choices: [["", "All types"], ...KINDS],
});
const STATE_FILTER = /** @type {const} */ ({
  name: "state",
  label: "Lease state",
  choices: [
    ["", "Active"],
    ["all", "All states"],
  ],
});

const SHARED = {
  rowKey: leaseKey,
  exportColumns: EXPORT_COLUMNS,
  placeholder: "Filter by address, hostname, MAC or DUID",
  empty: () =>
    emptyState("No active leases", {
      icon: "leases",
      text: "Leases appear here when clients obtain addresses.",
    }),
};

/**
 * @typedef {object} Scope
 * @property {string} [key]
 * @property {string | null} [subnet]
 * @property {string | null} [prefix_pool]
 * @property {string | null} [vpn] with a subnet, the default is the global address space
 * @property {boolean} [isCountedElsewhere] see list.js
 * @property {string} [text] lists the matching leases in any state
 * @property {Api["LeaseSummaryPage"]} [firstPage] saves a scan if the caller has already loaded it
 */

/**
 * Leases that the member filters and sorts. This may scan all leases, so the list is not polled.
 * @param {View} view
 * @param {Scope} scope
 */
export function leaseList(view, { subnet, prefix_pool, vpn, text, ...options }) {
  const scope = { subnet, prefix_pool, vpn: subnet ? (vpn ?? "") : vpn };
  const hasOneKind = prefix_pool || subnet?.includes(".");
  const isIpv6 = prefix_pool || subnet?.includes(":");
  return new List(view, {
    ...SHARED,
    label: "Leases",
    ...options,
    columns: COLUMNS.filter((column) => !subnet || column !== SUBNET),
    exportColumns: ({ kind }) =>
      isIpv6 || kind === "ipv6" || kind === "prefix" ? EXPORT_COLUMNS6 : EXPORT_COLUMNS,
    filters: [...(hasOneKind ? [] : [KIND_FILTER]), ...(text ? [] : [STATE_FILTER])],
    load(page, filters, signal) {
      const query = {
        ...page,
        ...scope,
        text: [text, page.text].filter(Boolean).join(" "),
        kind: KINDS.find(([kind]) => kind === filters.kind)?.[0],
        active: !text && !filters.state,
      };
      return api.get("/v1/search/all-leases", { query, signal });
    },
  });
}

/**
 * Leases that were looked up by an identifier. Such lookups do not return the vendor.
 * @param {View} view
 * @param {{label: string, key: string, pageSize?: number}} options
 */
export const localLeaseList = (view, options) =>
  new LocalList(view, {
    ...SHARED,
    ...options,
    columns: COLUMNS.filter((column) => column !== VENDOR),
  });
