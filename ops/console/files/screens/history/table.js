import { notice } from "../../components/layout.js";
import { LocalList } from "../../components/local-list.js";
import { emptyState } from "../../components/states.js";
import { mono, timestamp } from "../../components/text.js";
import { dateTime, isoTime, zoneName, zonedTime } from "../../lib/time.js";
import { addressCell, clipped, hostnameCell, searchLink, stateBadge } from "../leases/columns.js";
import { clientId } from "../leases/model.js";
import { recordKey } from "./records.js";

/** @import { LeaseRecord, Records } from "./records.js" */

/**
 * A time from the other side of a daylight saving change states its own offset.
 * @param {number} at
 */
const exactTime = (at) => timestamp(at, zoneName(at) === zoneName() ? dateTime : zonedTime);

/** @type {import("../../components/table.js").Column<LeaseRecord>[]} */
const COLUMNS = [
  { title: "Address", sort: "address", value: ({ address }) => address, cell: addressCell },
  {
    title: "From",
    sort: "begin",
    value: ({ begin }) => isoTime(begin),
    cell: ({ begin }) => exactTime(begin),
  },
  {
    title: "To",
    sort: "end",
    value: ({ end }) => end && isoTime(end),
    cell: ({ end }) => (end ? exactTime(end) : stateBadge("active")),
  },
  { title: "Hostname", sort: "hostname", value: ({ hostname }) => hostname, cell: hostnameCell },
  {
    title: "MAC or DUID",
    sort: "client",
    value: clientId,
    cell: (record) => clipped(clientId(record), searchLink(clientId(record))),
  },
  {
    title: "Remote ID",
    optional: true,
    value: ({ remote_id }) => remote_id,
    cell: ({ remote_id }) => clipped(remote_id, mono(remote_id)),
  },
  {
    title: "Circuit ID",
    optional: true,
    value: ({ circuit_id }) => circuit_id,
    cell: ({ circuit_id }) => clipped(circuit_id, mono(circuit_id)),
  },
];

/**
 * @param {View} view
 * @param {{label: string, key: string}} options
 */
export const recordList = (view, options) =>
  new LocalList(view, {
    ...options,
    columns: COLUMNS,
    rowKey: recordKey,
    stacked: true,
    exportColumns: [
      ...COLUMNS,
      { title: "VPN", value: ({ vpn }) => vpn },
      { title: "DUID", value: ({ duid }) => duid },
      { title: "Client ID", value: ({ client_id }) => client_id },
    ],
    empty: () => emptyState("No recorded leases"),
  });

/** @param {Records} records */
export const coverage = ({ since }) =>
  `${since ? `Records go back to ${dateTime(since)}.` : "The start of the records is unknown."} Times are in ${zoneName()}.`;

/** @param {Records} records */
export const truncationNotice = ({ isTruncated }) =>
  isTruncated &&
  notice(
    "warning",
    "Too many records match, so newer ones may be missing. Search for one address, time and VPN.",
  );
