// What distinguishes IPv4 subnets, IPv6 subnets and prefix pools.

import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";

/** @typedef {Api["UtilizationKind"]} Kind */

export const KINDS = /** @type {const} */ ({
  subnet4: { title: "IPv4 subnet", noun: "subnet", units: "addresses", family: "ipv4" },
  subnet6: { title: "IPv6 subnet", noun: "subnet", units: "addresses", family: "ipv6" },
  prefix_pool: { title: "Prefix pool", noun: "prefix pool", units: "prefixes", family: "ipv6" },
});

/** @param {{name?: string | null, prefix: string}} subnet */
export const nameOf = ({ name, prefix }) => name || prefix;

/**
 * Subnets with different labels can share a prefix pool, so a label grants no access to it.
 * @param {{kind: Kind, labels?: string[]}} subnet
 */
export const mayEdit = ({ kind, labels }) => may("network", kind === "prefix_pool" ? [] : labels);

/**
 * @param {Api["Utilization"]} subnet
 * @param {string} [option] a DHCP option to add
 */
export const editHref = ({ kind, name, prefix, vpn }, option) =>
  href("edit-subnet", kind === "prefix_pool" ? { pool: name, option } : { prefix, vpn, option });
