// The activity of the whole cluster over time.

import { Chart, annotationLegend, legend } from "../../components/chart.js";
import { card, columns, row } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { MINUTE, shortTime } from "../../lib/time.js";
import { annotationsOf } from "../events/annotations.js";

/** @import { ChartData } from "../../components/chart.js" */
/** @typedef {Omit<ChartData, "points"> & {values: (point: Api["ActivityPoint"]) => Array<number | null>}} Metric */

/**
 * Slow traffic is shown per minute, which avoids an axis of small fractions.
 * @param {Api["ActivityPoint"][]} points
 * @returns {Metric}
 */
function grants(points) {
  const isBusy = points.some((point) => Math.max(point.granted4, point.granted6) >= point.seconds);
  const period = isBusy ? 1 : MINUTE;
  return {
    label: `Leases granted per ${isBusy ? "second" : "minute"}`,
    unit: isBusy ? " /s" : " /min",
    series: [
      { name: "DHCPv4", color: "blue" },
      { name: "DHCPv6", color: "purple" },
    ],
    values: ({ granted4, granted6, seconds }) =>
      [granted4, granted6].map((granted) => (granted * period) / seconds),
  };
}

/** @returns {Metric} */
const latency = () => ({
  label: "ACK latency (ms)",
  unit: " ms",
  series: [
    { name: "p99", color: "blue" },
    { name: "p50", color: "grey" },
  ],
  values: (point) =>
    [point.p99_seconds, point.p50_seconds].map((seconds) =>
      seconds == null ? null : seconds * 1000,
    ),
});

/**
 * @param {Chart} chart
 * @param {Metric} metric
 * @param {Api["Activity"]} activity
 * @param {ChartData["annotations"]} annotations
 */
function plot(chart, metric, { points, step, since, missing }, annotations) {
  const values = points.map((point) => ({ at: point.at, values: metric.values(point) }));
  const caption = [
    since && `Since ${shortTime(since)}`,
    missing.length && `No current data from ${joinNames(missing)}`,
  ];
  const data = { ...metric, points: values, gap: step, annotations };
  return h(
    "div",
    {},
    chart.render(data),
    row(h("small", {}, caption.filter(Boolean).join(" · ")), annotationLegend(data)),
  );
}

/**
 * Returns the function that draws the charts.
 * @param {View} view
 * @param {import("../../lib/resource.js").Resource<import("./activity.js").Activities>} activity
 * @param {import("../events/event-log.js").Events} events
 */
export function activityCharts(view, activity, events) {
  const cards = Object.entries({ grants, latency }).map(([key, metricOf]) => {
    const chart = new Chart(view);
    return () => {
      const metric = metricOf(activity.data?.charts.points ?? []);
      return card(
        { key, title: metric.label, actions: legend(metric.series) },
        whenLoaded(activity, (data) =>
          plot(chart, metric, data.charts, annotationsOf(events.data)),
        ),
      );
    };
  });
  return () => columns(cards.map((draw) => draw()));
}
