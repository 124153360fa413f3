// The page of one subnet or prefix pool.

import { button } from "../../components/button.js";
import { columns, figures, pageHeader } from "../../components/layout.js";
import { mono, tag, utilizationTone, vpnTag } from "../../components/text.js";
import { NONE, number, percent } from "../../lib/format.js";
import { status } from "../../lib/status.js";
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
  return pageHeader(nameOf(subnet), {
    back: BACK_TO_LIST,
    badges: [tag(KINDS[kind].title), vpnTag(vpn), network && tag(`Shared network ${network}`)],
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
function forecast({ free, full_at }) {
  if (free === 0) return { value: "Now", tone: "critical", note: "Extend the pool" };
  if (full_at) return { value: date(full_at), note: "Based on the last 7 days" };
  return { value: NONE, note: "No forecast" };
}

/**
 * @param {Api["Utilization"]} subnet
 * @returns {Figure[]}
 */
function keyFigures(subnet) {
  const { kind, size, used, free, active_leases } = subnet;
  const { units } = KINDS[kind];
  const note = kind === "subnet6" ? "Excluding delegated prefixes" : "Dynamic and reserved";
  const leases = { label: "Active leases", value: number(active_leases), note };
  if (size == null || free == null)
    return [leases, { label: "Free", value: "Unlimited", note: `More than 4 billion ${units}` }];
  if (size === 0)
    return [
      leases,
      { label: "Free", value: "No pool", note: `Only reserved ${units} are assigned` },
    ];
  const share = percent(used, size);
  const tone = utilizationTone(share);
  const mayBeHeld = status.data?.cluster.waits?.length;
  const availability = mayBeHeld ? "Some may be held after a failure" : "Available to new clients";
  return [
    {
      label: "Used",
      value: `${share}%`,
      tone: tone === "info" ? undefined : tone,
      note: `${number(used)} of ${number(size)} ${units}`,
    },
    { label: "Free", value: number(free), note: availability },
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
  const drawClients = clientCards(view, subnet, settings);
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
