// The usage of a subnet or prefix pool over time.

import { segmented } from "../../components/button.js";
import { Chart, annotationLegend, legend } from "../../components/chart.js";
import { card, row } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { setParams } from "../../lib/location.js";
import { DAY, MINUTE, shortTime } from "../../lib/time.js";
import { annotationsOf } from "../events/annotations.js";
import { watchEvents } from "../events/event-log.js";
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
  // The history does not distinguish the two.
  { key: "free", name: "Available or held", color: "grey" },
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
  const events = watchEvents(view);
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
    const annotations = annotationsOf(events.data);
    const data = {
      label,
      unit: "",
      series,
      points,
      annotations,
      gap: GAPS[period()],
      integers: true,
    };
    return [
      chart.render(data),
      row(
        h("small", {}, `Since ${shortTime(points[0].at)}`),
        legend(series),
        annotationLegend(data),
      ),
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
