// The lists of a search that has several matches.

import { card } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { api } from "../../lib/api.js";
import { count } from "../../lib/format.js";
import { subnetHref } from "../../lib/location.js";
import { addressCell } from "../leases/columns.js";
import { leaseList, localLeaseList } from "../leases/table.js";
import { reservationList } from "../reservations/table.js";
import { AVAILABLE, NAME, PREFIX, USED } from "../subnets/columns.js";
import { reservationScope } from "./matches.js";

/** @import { Matches } from "./matches.js" */

const SUBNETS_PER_PAGE = 10;

/**
 * Returns "1 subnet, 12 leases", or "" if nothing matches.
 * @param {Matches} matches
 */
export function summaryOf({ subnets, leases, scan, hosts }) {
  const totals = {
    subnet: subnets.total,
    lease: scan?.total ?? leases.length,
    reservation: hosts.total,
  };
  return Object.entries(totals)
    .filter(([, total]) => total)
    .map(([noun, total]) => count(total, noun))
    .join(", ");
}

/**
 * @param {View} view
 * @param {string} text
 * @param {Matches} matches
 */
function subnetList(view, text, { address, scan, subnets }) {
  const columns = [NAME, PREFIX, USED, AVAILABLE];
  // The same address can exist in several VPNs, with or without a lease.
  if (address && !scan)
    columns.unshift({ title: "Address", cell: ({ vpn }) => addressCell({ address, vpn }) });
  return new List(view, {
    label: "Subnets",
    key: "subnets",
    columns,
    pageSize: SUBNETS_PER_PAGE,
    firstPage: subnets.total <= SUBNETS_PER_PAGE ? subnets : undefined,
    rowKey: subnetHref,
    load: (page, _, signal) =>
      api.get("/v1/utilization", {
        query: { ...page, text: `${text} ${page.text ?? ""}` },
        signal,
      }),
    empty: () => emptyState("No subnets"),
  });
}

/**
 * @param {View} view
 * @param {string} text
 * @param {Matches} matches
 */
function matchingLeases(view, text, { leases, scan }) {
  if (scan) return leaseList(view, { key: "leases", text, firstPage: scan });
  const list = localLeaseList(view, { label: "Leases", key: "leases" });
  list.setRows(leases);
  return list;
}

/**
 * Returns the function that draws a card for each type of match.
 * @param {View} view
 * @param {string} text
 * @param {Matches} matches
 */
export function resultCards(view, text, matches) {
  const { address, subnets, leases, hosts } = matches;
  const lists = {
    Subnets: subnets.total > 0 && subnetList(view, text, matches),
    Leases: leases.length > 0 && matchingLeases(view, text, matches),
    Reservations:
      hosts.total > 0 &&
      reservationList(view, {
        key: "reservations",
        firstPage: hosts,
        ...reservationScope(text, address),
      }),
  };
  return () => Object.entries(lists).map(([title, list]) => list && card({ title }, list.render()));
}
