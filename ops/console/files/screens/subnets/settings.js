// The settings of a subnet or prefix pool, for reading.

import { card, facts, notice } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { lines, link, mono } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { capitalize, count, number } from "../../lib/format.js";
import { href, subnetHref } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { fieldGroups, initialText, otherSettings } from "./fields.js";

/** @import { Entry } from "./requests.js" */
/** @typedef {[name: string, value: Child]} Fact */
/** @typedef {{leaseTime?: string, pool?: Api["PrefixPool"]}} Context */

const SUBNETS_SHOWN = 10;

/**
 * Loads what the rest of the configuration determines: the effective lease time of an IPv4 subnet,
 * or the subnets that use a prefix pool.
 * @param {Api["Utilization"]} subnet
 * @param {AbortSignal} signal
 * @returns {Promise<Context>}
 */
async function loadContext({ kind, name, prefix, vpn }, signal) {
  if (kind === "subnet6") return {};
  if (kind === "prefix_pool") {
    const { items } = await api.get("/v1/pools6", { query: { name }, signal });
    return { pool: items[0] };
  }
  const { items } = await api.get("/v1/search/subnets", {
    query: { prefix, vpn: vpn ?? "" },
    signal,
  });
  return { leaseTime: items.find((item) => item.prefix === prefix)?.lease };
}

/**
 * @param {import("./fields.js").Field} field
 * @param {Entry} entry
 * @returns {Fact}
 */
function fieldFact(field, entry) {
  if (field.name === "prefix_pools") {
    const { prefix_pools = [] } = entry;
    return [field.label, lines(prefix_pools.map((pool) => link(href("subnet", { pool }), pool)))];
  }
  const text = initialText(field, entry);
  return [
    field.label,
    field.attributes.class === "mono" ? lines(text.split(", ").map(mono)) : text,
  ];
}

/**
 * @param {Api["PrefixPool"]} pool
 * @returns {Fact[]}
 */
function delegationFacts({ subnets, waiting, settings: { vpn } }) {
  const links = subnets
    .slice(0, SUBNETS_SHOWN)
    .map((prefix) => link(subnetHref({ prefix, vpn }), mono(prefix)));
  const rest = subnets.length - links.length;
  return [
    ["Used by", lines([...links, rest > 0 && count(rest, "more subnet")])],
    [
      "Overlapped prefixes",
      waiting > 0 && `${number(waiting)}, unavailable until leases of another length expire`,
    ],
  ];
}

/**
 * @param {Api["Utilization"]} subnet
 * @param {Entry} entry
 * @param {Context} [context]
 */
function content({ kind }, entry, { leaseTime, pool } = {}) {
  const { pools, times, advanced } = fieldGroups(kind, entry);
  const effective = { ...entry, lease: { default: leaseTime, ...entry.lease } };
  const list = facts([
    ...[...pools, ...times, ...advanced].map((field) => fieldFact(field, effective)),
    ...(pool ? delegationFacts(pool) : []),
    ["Also configured", capitalize(otherSettings(entry).join(", "))],
  ]);
  const advice = "No subnet uses this pool. Add it to the prefix pools of an IPv6 subnet.";
  return [pool?.subnets.length === 0 && notice("warning", advice), list];
}

/**
 * Returns the function that draws the card.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 * @param {import("../../lib/resource.js").Resource<Entry>} settings
 */
export function settingsCard(view, subnet, settings) {
  const context = view.load((signal) => loadContext(subnet, signal));
  const editor = href("configuration", { tab: "editor", prefix: subnet.prefix, vpn: subnet.vpn });
  return () =>
    card(
      { title: "Settings", actions: may("admin") && link(editor, "Edit as TOML") },
      whenLoaded(settings, (entry) => content(subnet, entry, context.data)),
    );
}
