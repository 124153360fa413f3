import { badge, link, mono, tag, timestamp, vpnTag } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { href, leaseHref, subnetHref } from "../../lib/location.js";
import { isoTime, shortTime } from "../../lib/time.js";
import { clientId, isActive } from "./model.js";

/** @import { LeaseRow } from "./model.js" */
/** @typedef {"address" | "hostname" | "mac" | "vendor" | "state" | "expires"} Sort */
/** @typedef {import("../../components/table.js").Column<LeaseRow, Sort>} Column */

/** @type {Record<Api["LeaseState"], [Tone, string]>} */
const STATES = {
  active: ["good", "Active"],
  expired: ["neutral", "Expired"],
  released: ["neutral", "Released"],
  declined: ["warning", "Declined"],
  reset: ["neutral", "Revoked"],
  free: ["neutral", "Free"],
};

/** @param {Api["LeaseState"]} state */
export const stateBadge = (state) => badge(...STATES[state]);

/** @param {string | null | undefined} identifier */
export const searchLink = (identifier) =>
  identifier && link(href("search", { q: identifier }), mono(identifier));

/**
 * Keeps a long value that a client chose from widening its column.
 * @param {string | null | undefined} text
 * @param {Child} [content]
 */
export const clipped = (text, content = text) =>
  text && h("div", { class: "clipped", title: text }, content);

/**
 * Hostnames often differ only at the end, so they wrap instead of being clipped.
 * @param {{hostname?: string | null}} client
 */
export const hostnameCell = ({ hostname }) => hostname && h("div", { class: "hostname" }, hostname);

/**
 * Lets an IPv6 address wrap between its groups.
 * @param {string} address
 */
const wrappable = (address) =>
  h(
    "span",
    { class: "mono" },
    address.split(/(?<=:)(?!:)/).map((group) => [group, h("wbr")]),
  );

/**
 * @param {Pick<LeaseRow, "address" | "vpn" | "reserved">} lease
 * @param {Child} [extra]
 */
export const addressCell = ({ address, vpn, reserved }, extra) =>
  h(
    "div",
    { class: "lease-address" },
    link(leaseHref(address, vpn), wrappable(address)),
    vpnTag(vpn),
    reserved && tag("Reserved"),
    extra,
  );

/** @param {Pick<LeaseRow, "subnet" | "subnet_name" | "vpn">} lease */
export const subnetLink = ({ subnet, subnet_name, vpn }) =>
  subnet && link(subnetHref({ prefix: subnet, vpn }), subnet_name ?? mono(subnet));

/** @type {Column} */
const ADDRESS = {
  title: "Address",
  sort: "address",
  value: (lease) => lease.address,
  // Narrow screens have no State column, so they mark the exceptions here.
  cell: (lease) =>
    addressCell(
      lease,
      !isActive(lease) && h("span", { class: "narrow-only" }, stateBadge(lease.state)),
    ),
};

/** @type {Column} */
const HOSTNAME = {
  title: "Hostname",
  sort: "hostname",
  value: (lease) => lease.hostname,
  cell: hostnameCell,
};

/** @type {Column} */
const CLIENT = {
  title: "MAC or DUID",
  sort: "mac",
  optional: true,
  value: clientId,
  cell: (lease) => clipped(clientId(lease), mono(clientId(lease))),
};

/** @type {Column} */
export const VENDOR = {
  title: "Vendor",
  sort: "vendor",
  optional: true,
  value: (lease) => lease.vendor,
  cell: (lease) => clipped(lease.vendor ?? lease.vendor_class),
};

/** @type {Column} */
export const SUBNET = {
  title: "Subnet",
  optional: true,
  value: (lease) => lease.subnet,
  cell: (lease) => clipped(lease.subnet, subnetLink(lease)),
};

/** @type {Column} */
const STATE = {
  title: "State",
  sort: "state",
  optional: true,
  value: (lease) => lease.state,
  cell: (lease) => stateBadge(lease.state),
};

/** @type {Column} */
const EXPIRES = {
  title: "Expires",
  sort: "expires",
  optional: true,
  numeric: true,
  value: ({ expires }) => expires && isoTime(expires),
  cell: (lease) =>
    isActive(lease) && (lease.expires ? timestamp(lease.expires, shortTime) : "Never"),
};

export const COLUMNS = [ADDRESS, HOSTNAME, CLIENT, VENDOR, SUBNET, STATE, EXPIRES];

/** @type {Column[]} */
export const EXPORT_COLUMNS = [
  // Scripts rely on the headings and order of 0.2.0, so add new columns at the end.
  ADDRESS,
  { ...HOSTNAME, title: "Host name" },
  { title: "MAC", value: (lease) => lease.mac },
  { ...VENDOR, title: "Maker" },
  { title: "Vendor class", value: (lease) => lease.vendor_class },
  EXPIRES,
  STATE,
  SUBNET,
  { title: "VPN", value: (lease) => lease.vpn },
  { title: "Host", value: (lease) => lease.host },
  { title: "Client ID", value: (lease) => lease.client_id },
  { title: "Relay agent", value: (lease) => lease.relay },
  { title: "Circuit ID", value: (lease) => lease.circuit_id },
  { title: "Remote ID", value: (lease) => lease.remote_id },
  { title: "DUID", value: (lease) => lease.duid },
  { title: "IAID", value: (lease) => lease.iaid },
  { title: "Prefix pool", value: (lease) => lease.prefix_pool },
];

/**
 * For lists that contain only IPv6 leases. This layout is also that of 0.2.0.
 * @type {Column[]}
 */
export const EXPORT_COLUMNS6 = [
  { ...ADDRESS, title: "Address or prefix" },
  { title: "VPN (VRF)", value: (lease) => lease.vpn },
  { ...HOSTNAME, title: "Host name" },
  { title: "MAC", value: (lease) => lease.mac },
  { title: "DUID", value: (lease) => lease.duid },
  { title: "Remote ID", value: (lease) => lease.remote_id },
  EXPIRES,
  STATE,
  SUBNET,
  { title: "Prefix pool", value: (lease) => lease.prefix_pool },
  { title: "IAID", value: (lease) => lease.iaid },
  { title: "Link address", value: (lease) => lease.relay },
  { title: "Interface ID", value: (lease) => lease.circuit_id },
];
