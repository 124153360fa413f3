// The leases and reservations in a subnet or prefix pool.

import { button } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { lines, mono } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { optionText } from "../../lib/option-values.js";
import { localPage } from "../../lib/paging.js";
import { may } from "../../lib/session.js";
import { leaseList } from "../leases/table.js";
import { reservationList } from "../reservations/table.js";

/** @typedef {Record<string, unknown>} Reservation as written in network.toml */

const FILE_TITLE = "Reservations in network.toml";
const IDENTIFIER_KEY = /^(mac|duid|match|\w+[-_]id)$/;

/** @param {Reservation} reservation */
const addresses = ({ address, prefix }) => [address, prefix].flat().filter(Boolean).map(String);

/** @param {Reservation} reservation */
const identifiers = (reservation) =>
  Object.entries(reservation)
    .filter(([key]) => IDENTIFIER_KEY.test(key))
    .map(([key, value]) => `${key} ${optionText(value)}`)
    .join(", ");

/** @type {import("../../components/table.js").Column<Reservation>[]} */
const FILE_COLUMNS = [
  {
    title: "Address",
    sort: "address",
    value: (row) => addresses(row).join(" "),
    cell: (row) => lines(addresses(row).map(mono)),
  },
  { title: "Identifier", sort: "identifier", value: identifiers },
  { title: "Hostname", sort: "hostname", optional: true, value: (row) => optionText(row.hostname) },
];

/**
 * @param {View} view
 * @param {Reservation[]} reservations
 */
const fileReservationList = (view, reservations) =>
  new List(view, {
    key: "file",
    label: FILE_TITLE,
    columns: FILE_COLUMNS,
    rowKey: identifiers,
    load: async (query) => localPage(reservations, FILE_COLUMNS, query),
    empty: () => null,
  });

/** @param {Api["Utilization"]} subnet */
function addReservationButton({ kind, prefix, vpn, labels }) {
  if (!may("operate", labels)) return null;
  const subnet = kind === "prefix_pool" ? null : prefix;
  return button("Add reservation", href("reservation", { subnet, vpn }), { small: true });
}

/**
 * Returns the function that draws the cards.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 * @param {import("../../lib/resource.js").Resource<import("./requests.js").Entry>} settings
 */
export function clientCards(view, subnet, settings) {
  const part = view.params.get("part");
  const scope = { subnet: part ?? subnet.prefix, vpn: subnet.vpn ?? "" };
  const leaseScope = subnet.kind === "prefix_pool" ? { prefix_pool: subnet.name ?? "" } : scope;
  const leases = leaseList(view, { key: "leases", isCountedElsewhere: !part, ...leaseScope });
  const reservations = reservationList(view, { key: "reservations", ...scope });
  const suffix = part ? ` in ${part}` : "";
  /** @type {List<Reservation> | undefined} */
  let inFile;

  return () => {
    inFile ??= settings.data?.reservation && fileReservationList(view, settings.data.reservation);
    return [
      card({ title: `Leases${suffix}` }, leases.render()),
      card(
        { title: `Reservations${suffix}`, actions: addReservationButton(subnet) },
        reservations.render(),
      ),
      inFile && card({ title: FILE_TITLE }, inFile.render()),
    ];
  };
}
