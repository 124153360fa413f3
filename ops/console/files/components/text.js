// Inline elements.

import { h, svg } from "../lib/dom.js";
import { percent } from "../lib/format.js";
import { isoTime, time, zonedTime } from "../lib/time.js";

/**
 * The member sets the level by the same rules as its alerts, so the console has no thresholds.
 * @type {Record<string, [Tone, string] | undefined>}
 */
const LEVELS = { running_out: ["warning", "Running out"], full: ["critical", "Full"] };

/**
 * An address or another identifier.
 * @param {string | null | undefined} text
 */
export const mono = (text) => (text ? h("span", { class: "mono" }, text) : null);

/** @param {...Child} content */
export const muted = (...content) => h("span", { class: "muted" }, content);

/**
 * Text for screen readers only.
 * @param {string} text
 */
export const spoken = (text) => h("span", { class: "spoken" }, text);

/**
 * @param {string} href
 * @param {...Child} content
 */
export const link = (href, ...content) => h("a", { href }, content);

/**
 * Puts each item on its own line.
 * @param {Child[]} items
 */
export const lines = (items) => items.filter(Boolean).map((item) => h("div", {}, item));

/**
 * A message with commands in backticks.
 * @param {string} text
 */
export const rich = (text) =>
  text.split("`").map((part, index) => (index % 2 ? h("code", {}, part) : part));

/**
 * @param {Tone} tone
 * @param {string} text
 */
export const badge = (tone, text) => h("span", { class: `badge ${tone}` }, text);

/**
 * A label that does not indicate a status.
 * @param {string} text
 */
export const tag = (text) => h("span", { class: "tag" }, text);

/** @param {string | null | undefined} vpn */
export const vpnTag = (vpn) => vpn && tag(`VPN ${vpn}`);

/**
 * @param {number} at
 * @param {(at: number) => string} [format]
 */
export const timestamp = (at, format = time) =>
  h("time", { datetime: isoTime(at), title: zonedTime(at) }, format(at));

/**
 * The tone and name of a utilization level, or undefined if it needs no attention.
 * @param {Api["Utilization"]["level"]} level
 */
export const describeLevel = (level) => LEVELS[level];

/**
 * A utilization bar with its percentage.
 * @param {number} used
 * @param {number} size
 * @param {Api["Utilization"]["level"]} level
 */
export function meter(used, size, level) {
  const [tone, title] = describeLevel(level) ?? ["info"];
  const value = percent(used, size);
  const bar = svg(
    "svg",
    { "aria-hidden": "true" },
    svg("rect", { width: `${value}%`, height: "100%", rx: 4 }),
  );
  return h("span", { class: `meter ${tone}`, title }, bar, `${value}%`);
}
