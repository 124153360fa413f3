// The columns that all tables of subnets and prefix pools share.

import { link, meter, mono, muted, vpnTag } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { count, number, percent } from "../../lib/format.js";
import { subnetHref } from "../../lib/location.js";
import { nameOf } from "./kinds.js";

/** @typedef {"name" | "prefix" | "vlan" | "free" | "utilization" | "exhaustion"} Sort */
/** @typedef {import("../../components/table.js").Column<Api["Utilization"], Sort>} Column */

/** @type {Column} */
export const NAME = {
  title: "Name",
  sort: "name",
  value: ({ name }) => name,
  cell: (subnet) => [link(subnetHref(subnet), nameOf(subnet)), " ", vpnTag(subnet.vpn)],
};

/** @type {Column} */
export const PREFIX = {
  title: "Prefix",
  sort: "prefix",
  optional: true,
  value: ({ prefix }) => prefix,
  cell: ({ prefix }) => mono(prefix),
};

/** @type {Column} */
export const USED = {
  title: "Used",
  sort: "utilization",
  value: ({ used, size }) => (size ? percent(used, size) : null),
  cell: ({ used, size, level }) =>
    size ? meter(used, size, level) : muted(size === 0 ? "No pool" : count(used, "lease")),
};

/** @type {Column} */
export const AVAILABLE = {
  title: "Available",
  sort: "free",
  numeric: true,
  value: ({ available }) => available,
  cell: ({ available, held, size }) =>
    size !== 0 &&
    available != null && [
      number(available),
      held ? h("small", { class: "cell-note" }, `${number(held)} held`) : null,
    ],
};
