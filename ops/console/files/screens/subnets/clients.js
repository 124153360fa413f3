// The leases and reservations in a subnet or prefix pool.

import { button } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { leaseList } from "../leases/table.js";
import { reservationList } from "../reservations/table.js";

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
 */
export function clientCards(view, subnet) {
  const part = view.params.get("part");
  const scope = { subnet: part ?? subnet.prefix, vpn: subnet.vpn ?? "" };
  const leaseScope = subnet.kind === "prefix_pool" ? { prefix_pool: subnet.name ?? "" } : scope;
  const leases = leaseList(view, { key: "leases", isCountedElsewhere: !part, ...leaseScope });
  const reservations = reservationList(view, { key: "reservations", ...scope });
  const suffix = part ? ` in ${part}` : "";

  return () => [
    card({ title: `Leases${suffix}` }, leases.render()),
    card(
      { title: `Reservations${suffix}`, actions: addReservationButton(subnet) },
      reservations.render(),
    ),
  ];
}
