// The usage of a subnet or prefix pool over time.

import { segmented } from "../../components/button.js";
import { Chart, legend } from "../../components/chart.js";
import { card, row } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { setParams } from "../../lib/location.js";
import { DAY, MINUTE, shortTime } from "../../lib/time.js";
import { KINDS } from "./kinds.js";
import { selectorOf } from "./requests.js";

const POLL_SECONDS = 10;
const PERIODS = /** @type {const} */ ([
  ["day", "24 h"],
  ["month", "30 d"],
]);
/** Twice the longest interval between measurements. */
const GAPS = { day: 30 * MINUTE, month: 2 * DAY };
const SERIES = /** @type {const} */ ([
  { key: "used", name: "Used", color: "blue" },
  { key: "free", name: "Free", color: "grey" },
]);

/**
 * Returns the function that draws the card.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 */
export function trendCard(view, subnet) {
  const label = `Usage (${KINDS[subnet.kind].units})`;
  const chart = new Chart(view);
  const trend = view.load(
    (signal) => api.get("/v1/utilization/trend", { query: selectorOf(subnet), signal }),
    POLL_SECONDS,
  );
  const period = () => (view.params.get("trend") === "month" ? "month" : "day");

  /** @param {string} value */
  function choose(value) {
    setParams({ trend: value });
    view.redraw();
  }

  /** @param {Api["UtilizationTrend"]} periods */
  function plot(periods) {
    const measured = periods[period()];
    const series = SERIES.filter(({ key }) => measured.some((point) => point[key] != null));
    const points = measured.map((point) => ({
      at: point.at,
      values: series.map(({ key }) => point[key] ?? null),
    }));
    return [
      chart.render({ label, unit: "", series, points, gap: GAPS[period()], integers: true }),
      row(h("small", {}, `Since ${shortTime(points[0].at)}`), legend(series)),
    ];
  }

  return () =>
    card(
      {
        key: "subnet-trend",
        title: label,
        actions: segmented("Time range", PERIODS, period(), choose),
      },
      whenLoaded(trend, plot),
    );
}
