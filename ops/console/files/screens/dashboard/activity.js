// Loads the measurements for the charts and the key figures.

import { api } from "../../lib/api.js";

/** @typedef {"15m" | "1h" | "24h"} Range */
/** @typedef {Record<"charts" | "figures", Api["Activity"]>} Activities */

const FIGURES_RANGE = "15m";

/**
 * @param {Range} range
 * @param {AbortSignal} signal
 */
async function loadRange(range, signal) {
  const activity = await api.get("/v1/activity", { query: { range }, signal });
  // The first interval can start before the first measurement.
  const since = activity.since ?? 0;
  const points = activity.points.map((point) => ({ ...point, at: Math.max(point.at, since) }));
  return { ...activity, points };
}

/**
 * @param {Range} range of the charts; the key figures do not depend on it
 * @param {AbortSignal} signal
 * @returns {Promise<Activities>}
 */
export async function loadActivity(range, signal) {
  const recent = loadRange(FIGURES_RANGE, signal);
  const chosen = range === FIGURES_RANGE ? recent : loadRange(range, signal);
  const [figures, charts] = await Promise.all([recent, chosen]);
  return { figures, charts };
}
