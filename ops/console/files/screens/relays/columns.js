// The columns of the coverage matrix.

import { icon } from "../../components/icon.js";
import { badge, lines, link, mono, muted, tag, timestamp, vpnTag } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { number } from "../../lib/format.js";
import { subnetHref } from "../../lib/location.js";
import { isoTime, relativeTime } from "../../lib/time.js";
import { isServing } from "../cluster/columns.js";

/** @typedef {"address" | "coverage" | "clients" | "last_client"} Sort */
/** @typedef {import("../../components/table.js").Column<Api["RelayAgent"], Sort>} RelayColumn */

const SUBNETS_SHOWN = 3;

/** @type {Record<Api["RelayCoverage"], {tone: Tone, label: string, note: string}>} */
export const COVERAGE = {
  covered: { tone: "good", label: "Covered", note: "Forward to two or more servers" },
  not_covered: { tone: "warning", label: "Not covered", note: "Depend on one server" },
  unconfirmed: { tone: "warning", label: "Unconfirmed", note: "Not yet seen by every server" },
  unknown: { tone: "neutral", label: "Unknown", note: "Not enough data" },
  exempt: { tone: "neutral", label: "Exempt", note: "Configured for a single server" },
};

/**
 * The API's coverage describes the paths, even to servers that are down or drained.
 * @param {Api["RelayAgent"]} relay
 * @param {Api["Member"][]} members
 * @returns {{tone: Tone, label: string}}
 */
function currentCoverage({ coverage, reaches, replies_lost }, members) {
  const usable = members
    .filter(isServing)
    .filter(({ name }) => reaches.includes(name) && !replies_lost.includes(name));
  if (coverage === "covered" && usable.length < 2) return { tone: "warning", label: "No failover" };
  return COVERAGE[coverage];
}

/**
 * @param {Api["RelayAgent"]} relay
 * @param {Api["Member"]} server
 * @returns {{tone: Tone, text: string, symbol?: import("../../components/icon.js").IconName}}
 */
function pathState(relay, { name, contact }) {
  const tone = relay.coverage === "exempt" ? "neutral" : "warning";
  if (!contact) return { tone: "critical", text: "Server unreachable", symbol: "alert" };
  if (relay.replies_lost.includes(name)) return { tone, text: "Replies lost", symbol: "alert" };
  if (relay.misses.includes(name)) return { tone, text: "Not reached", symbol: "close" };
  if (relay.reaches.includes(name)) return { tone: "good", text: "Reached", symbol: "check" };
  return { tone: "neutral", text: "No data" };
}

/**
 * @param {Api["Member"]} server
 * @returns {RelayColumn}
 */
const serverColumn = (server) => ({
  title: server.name,
  value: (relay) => pathState(relay, server).text,
  cell: (relay) => {
    const { tone, text, symbol } = pathState(relay, server);
    const seen = relay.last_seen[server.name];
    return h(
      "div",
      { class: `relay-path ${tone}` },
      symbol && icon(symbol),
      text,
      seen > 0 && timestamp(seen, (at) => `seen ${relativeTime(at)}`),
    );
  },
});

/** @param {Api["RelayAgent"]} relay */
function subnetsCell({ subnets, vpn }) {
  const links = subnets
    .slice(0, SUBNETS_SHOWN)
    .map(({ prefix, name }) => link(subnetHref({ prefix, vpn }), name ?? mono(prefix)));
  const hidden = subnets.length - links.length;
  return lines([...links, hidden > 0 && muted(`and ${number(hidden)} more`)]);
}

/**
 * @param {Api["Member"][]} members
 * @returns {RelayColumn[]}
 */
export const relayColumns = (members) => [
  {
    title: "Relay agent",
    sort: "address",
    value: ({ address, vpn }) => (vpn ? `${address} in VPN ${vpn}` : address),
    cell: ({ address, vpn, direct }) => [
      mono(address),
      " ",
      vpnTag(vpn),
      direct && [" ", tag("Direct link")],
    ],
  },
  {
    title: "Coverage",
    sort: "coverage",
    value: (relay) => currentCoverage(relay, members).label,
    cell: (relay) => {
      const { tone, label } = currentCoverage(relay, members);
      return badge(tone, label);
    },
  },
  ...members.filter(({ role }) => role === "server").map(serverColumn),
  {
    title: "Subnets",
    value: ({ subnets }) => subnets.map(({ prefix }) => prefix).join(" "),
    cell: subnetsCell,
  },
  {
    title: "Leases",
    sort: "clients",
    numeric: true,
    value: ({ clients }) => clients,
    cell: ({ clients }) => number(clients),
  },
  {
    title: "Last seen",
    sort: "last_client",
    numeric: true,
    optional: true,
    value: ({ last_client }) => isoTime(last_client),
    cell: ({ last_client }) => timestamp(last_client, relativeTime),
  },
];
