import { staleSince } from "../lib/status.js";
import { shortTime } from "../lib/time.js";

/**
 * A figure that states the cluster's health, which is unknown while the member is not responding.
 * @param {import("./layout.js").Figure} figure its value is text
 * @returns {import("./layout.js").Figure}
 */
export function liveFigure(figure) {
  if (staleSince === null) return figure;
  const note = `Was ${String(figure.value).toLowerCase()} at ${shortTime(staleSince)}`;
  return { label: figure.label, tone: "neutral", value: "Unknown", note };
}
