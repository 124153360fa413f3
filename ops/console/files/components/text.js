// Inline elements.

import { h, svg } from "../lib/dom.js";
import { percent } from "../lib/format.js";
import { isoTime, time, zonedTime } from "../lib/time.js";

const WARNING_PERCENT = 80;
const CRITICAL_PERCENT = 90;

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
 * @param {number} value a percentage
 * @returns {Tone}
 */
export function utilizationTone(value) {
  if (value >= CRITICAL_PERCENT) return "critical";
  return value >= WARNING_PERCENT ? "warning" : "info";
}

/**
 * A utilization bar with its percentage.
 * @param {number} used
 * @param {number} size
 */
export function meter(used, size) {
  const value = percent(used, size);
  const bar = svg(
    "svg",
    { "aria-hidden": "true" },
    svg("rect", { width: `${value}%`, height: "100%", rx: 4 }),
  );
  return h("span", { class: `meter ${utilizationTone(value)}` }, bar, `${value}%`);
}
