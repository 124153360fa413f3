// The sources of reservations: the host database, network.toml and RADIUS.

import { api } from "../../lib/api.js";
import { tabHref } from "../configuration/links.js";
import { addressesOf, subnetsOf } from "./host.js";

/** @typedef {Api["ListedReservation"]} Reservation */
/** @typedef {NonNullable<NonNullable<Parameters<typeof api.get<"/v1/reservations">>[1]>["query"]>} Query */

export const SOURCES = /** @type {const} */ ([
  ["database", "Host database"],
  ["file", "network.toml"],
  ["radius", "RADIUS"],
]);

/** @param {Reservation} reservation */
export const isInFile = ({ source }) => source === "file";

/**
 * Opens the configuration editor at the line of a reservation in network.toml.
 * @param {Reservation} reservation
 */
export const editorHref = ({ host }) =>
  tabHref("editor", { prefix: subnetsOf(host)[0], vpn: host.vpn, reserved: addressesOf(host)[0] });

/**
 * Loads a page of all sources. It is always sorted, because only then does the member count them.
 * @param {Query} query
 * @param {AbortSignal} signal
 */
export async function loadReservations(query, signal) {
  const page = await api.get("/v1/reservations", {
    query: { ...query, sort: query.sort ?? "name" },
    signal,
  });
  return { ...page, total: page.total ?? 0 };
}
