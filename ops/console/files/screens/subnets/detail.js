// The page of one subnet or prefix pool.

import { button } from "../../components/button.js";
import { columns, figures, pageHeader } from "../../components/layout.js";
import { badge, describeLevel, link, mono, tag, vpnTag } from "../../components/text.js";
import { NONE, number, percent } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { date } from "../../lib/time.js";
import { clientCards } from "./clients.js";
import { KINDS, editHref, mayEdit, nameOf } from "./kinds.js";
import { mapCard } from "./map.js";
import { optionsCard } from "./options.js";
import { BACK_TO_LIST, whenFound } from "./page-states.js";
import { removeSubnet } from "./remove.js";
import { findSubnet, loadEntry } from "./requests.js";
import { settingsCard } from "./settings.js";
import { trendCard } from "./trend.js";

/** @import { Figure } from "../../components/layout.js" */

const POLL_SECONDS = 10;

/** @param {Api["Utilization"]} subnet */
function header(subnet) {
  const { kind, name, prefix, vpn, network } = subnet;
  const level = describeLevel(subnet.level);
  return pageHeader(nameOf(subnet), {
    back: BACK_TO_LIST,
    badges: [
      level && badge(...level),
      tag(KINDS[kind].title),
      vpnTag(vpn),
      network && tag(`Shared network ${network}`),
    ],
    subtitle: name && mono(prefix),
    actions: mayEdit(subnet) && [
      button("Remove", () => removeSubnet(subnet), { kind: "danger" }),
      button("Edit", editHref(subnet), { kind: "primary" }),
    ],
  });
}

/**
 * @param {Api["Utilization"]} subnet
 * @returns {Omit<Figure, "label">}
 */
function forecast({ available, held, level, full_at }) {
  if (available === 0) {
    const note = held ? "Until the hold ends" : "Extend the pool";
    return { value: "Now", tone: describeLevel(level)?.[0], note };
  }
  if (full_at) return { value: date(full_at), note: "Based on the last 7 days" };
  return { value: NONE, note: "No forecast" };
}

/**
 * @param {Api["Utilization"]} subnet
 * @returns {Figure[]}
 */
function keyFigures(subnet) {
  const { kind, size, used, available, held, active_leases } = subnet;
  const { units } = KINDS[kind];
  const note = kind === "subnet6" ? "Excluding delegated prefixes" : "Dynamic and reserved";
  const leases = { label: "Active leases", value: number(active_leases), note };
  if (size == null || available == null)
    return [
      leases,
      { label: "Available", value: "Unlimited", note: `More than 4 billion ${units}` },
    ];
  if (size === 0)
    return [
      leases,
      { label: "Available", value: "No pool", note: `Only reserved ${units} are assigned` },
    ];
  return [
    {
      label: "Used",
      value: `${percent(used, size)}%`,
      tone: describeLevel(subnet.level)?.[0],
      note: `${number(used)} of ${number(size)} ${units}`,
    },
    { label: "Available", value: number(available), note: "To new clients" },
    {
      label: "Held",
      value: number(held ?? 0),
      note: held ? link(href("cluster"), "Temporarily unavailable") : "None withheld from clients",
    },
    leases,
    { label: "Full by", ...forecast(subnet) },
  ];
}

/**
 * Returns the function that draws everything below the key figures.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 */
function cards(view, subnet) {
  const settings = view.load((signal) => loadEntry(subnet, signal));
  const overview = [
    mapCard(view, subnet),
    trendCard(view, subnet),
    settingsCard(view, subnet, settings),
    optionsCard(view, subnet, settings),
  ];
  const drawClients = clientCards(view, subnet);
  return () => [columns(overview.map((draw) => draw())), drawClients()];
}

/** @param {View} view */
export default function subnetDetail(view) {
  const { params } = view;
  const resource = view.load((signal) => findSubnet(params, signal), POLL_SECONDS);
  /** @type {(() => Child) | undefined} */
  let drawCards;
  view.show(() =>
    whenFound(resource, (subnet) => {
      drawCards ??= cards(view, subnet);
      return [header(subnet), figures(keyFigures(subnet)), drawCards()];
    }),
  );
}
