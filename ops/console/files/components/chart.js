// A line chart over time. It draws measured points only, so a gap in the data is a gap in the line.

import { classes, h, svg } from "../lib/dom.js";
import { NONE, count, decimal } from "../lib/format.js";
import { DAY, HOUR, MINUTE, date, dateTime, time, zoneOffset } from "../lib/time.js";

/**
 * @typedef {object} ChartData
 * @property {string} label
 * @property {string} unit follows a value, such as " ms"
 * @property {Array<{name: string, color: "blue" | "purple" | "grey"}>} series
 * @property {Array<{at: number, values: Array<number | null>}>} points oldest first, with a value for each series
 * @property {number} [gap] points that are further apart, in seconds, are not connected
 * @property {boolean} [integers] the axis has no fractions
 * @property {Annotation[]} [annotations] oldest first; those outside the time range are ignored
 */

/**
 * An event that is marked with a vertical line.
 * @typedef {object} Annotation
 * @property {number} at
 * @property {string} name its category, for the legend
 * @property {Tone} tone
 * @property {string} text
 */

const TIME_STEPS = [
  15,
  30,
  MINUTE,
  2 * MINUTE,
  5 * MINUTE,
  15 * MINUTE,
  HOUR,
  3 * HOUR,
  6 * HOUR,
  DAY,
  3 * DAY,
];
const TIME_TICKS_MAX = 4;
const VALUE_TICKS = 3;
const READOUT_ANNOTATIONS_MAX = 3;
/** The readout includes annotations within this percentage of the width, so that they are easy to hit. */
const ANNOTATION_REACH = 1.5;

/**
 * Chooses round times for an axis.
 * @param {number} from
 * @param {number} span in seconds
 */
export function timeTicks(from, span) {
  const timeStep = TIME_STEPS.find((step) => span / step <= TIME_TICKS_MAX) ?? 7 * DAY;
  const offset = zoneOffset(from);
  const times = [];
  for (
    let at = Math.ceil((from + offset) / timeStep) * timeStep - offset;
    at <= from + span;
    at += timeStep
  )
    times.push(at);
  /** @param {number} at */
  const timeLabel = (at) =>
    timeStep >= DAY ? date(at).slice(5) : dateTime(at).slice(11, timeStep < MINUTE ? 19 : 16);
  return { times, timeLabel };
}

/**
 * Maps times and values to percentages of the plot area, and chooses round ticks.
 * @param {ChartData} data
 */
function scales({ points, integers }) {
  const from = points[0].at;
  const span = Math.max(points[points.length - 1].at - from, MINUTE);
  const highest = Math.max(
    integers ? VALUE_TICKS : 0,
    ...points.flatMap(({ values }) => values.map(Number)),
  );
  const roughStep = highest / VALUE_TICKS || 1;
  const power = 10 ** Math.floor(Math.log10(roughStep));
  const valueStep = power * ([1, 2, 3, 4, 5].find((factor) => factor * power >= roughStep) ?? 10);
  return {
    ...timeTicks(from, span),
    values: Array.from({ length: VALUE_TICKS + 1 }, (_, index) => index * valueStep),
    x: (/** @type {number} */ at) => ((at - from) / span) * 100,
    y: (/** @type {number} */ value) => 100 - (value / (valueStep * VALUE_TICKS)) * 100,
  };
}

/** @typedef {ReturnType<typeof scales>} Scales */

/** @param {Scales} scales */
function axes({ times, timeLabel, values, x, y }) {
  /** @param {number} value */
  const valueLabel = (value) => (value >= 10_000 ? `${decimal(value / 1000)}k` : decimal(value));
  return svg(
    "g",
    { class: "axes" },
    values.map((value) => [
      svg("line", { x2: "100%", y1: `${y(value)}%`, y2: `${y(value)}%` }),
      svg("text", { x: -8, y: `${y(value)}%`, dy: 4, "text-anchor": "end" }, valueLabel(value)),
    ]),
    times.map((at) =>
      svg("text", { x: `${x(at)}%`, y: "100%", dy: 20, "text-anchor": "middle" }, timeLabel(at)),
    ),
  );
}

/**
 * @param {ChartData} data
 * @param {Scales} scales
 */
function lines({ series, points, gap = Infinity }, { x, y }) {
  const paths = series.map(({ color }, index) => {
    /** @type {string[][]} */
    const runs = [];
    points.forEach(({ at, values }, position) => {
      const [value, previous] = [values[index], points[position - 1]];
      if (value == null) return;
      const isConnected = previous?.values[index] != null && at - previous.at <= gap;
      if (!isConnected) runs.push([]);
      runs[runs.length - 1].push(`${x(at).toFixed(2)} ${y(value).toFixed(2)}`);
    });
    // "h0" draws an isolated point as a dot.
    return runs.map((run) =>
      svg("path", {
        class: classes(color, run.length === 1 && "isolated"),
        d: `M${run.join("L")}h0`,
      }),
    );
  });
  return svg("svg", { viewBox: "0 0 100 100", preserveAspectRatio: "none" }, paths.reverse());
}

/**
 * @param {ChartData} data
 * @param {Scales} scales
 * @param {ChartData["points"][number]} point
 */
const dots = ({ series }, { x, y }, { at, values }) =>
  values.map(
    (value, index) =>
      value != null &&
      svg("circle", { class: series[index].color, cx: `${x(at)}%`, cy: `${y(value)}%`, r: 3 }),
  );

/**
 * The last point covers the interval that follows it, so events in that interval are included.
 * @param {ChartData} data
 */
const annotationsInRange = ({ annotations = [], points, gap = 0 }) =>
  annotations.filter(({ at }) => at >= points[0]?.at && at <= points[points.length - 1].at + gap);

/**
 * @param {ChartData} data
 * @param {Scales} scales
 */
const markers = (data, { x }) =>
  annotationsInRange(data).map(({ at, tone }) =>
    svg(
      "svg",
      { class: `annotation ${tone}`, x: `${Math.min(x(at), 100)}%` },
      svg("line", { y2: "100%" }),
      svg("polygon", { points: "-4,-6 4,-6 0,0" }),
    ),
  );

/** @param {ChartData} data */
export function annotationLegend(data) {
  const tones = new Map(annotationsInRange(data).map(({ name, tone }) => [name, tone]));
  return [...tones].map(([name, tone]) => h("span", { class: `legend annotation ${tone}` }, name));
}

/**
 * @param {ChartData} data
 * @param {Scales} scales
 * @param {ChartData["points"][number]} point
 */
function annotationReadout(data, { x }, point) {
  const near = annotationsInRange(data).filter(
    ({ at }) =>
      Math.abs(x(at) - x(point.at)) <= ANNOTATION_REACH ||
      data.points.every((other) => Math.abs(other.at - at) >= Math.abs(point.at - at)),
  );
  const entries = near
    .slice(0, READOUT_ANNOTATIONS_MAX)
    .map(({ at, tone, text }) =>
      h("div", {}, h("span", { class: `legend annotation ${tone}` }, text), time(at)),
    );
  const omitted = near.length - entries.length;
  return [entries, omitted > 0 && h("small", {}, count(omitted, "more event"))];
}

/** @param {ChartData["series"][number]} series */
const legendEntry = ({ name, color }) => h("span", { class: `legend ${color}` }, name);

/** @param {ChartData["series"]} series */
export const legend = (series) => series.map(legendEntry);

/**
 * @param {ChartData} data
 * @param {ChartData["points"][number]} point
 */
function readout({ series, unit }, { at, values }) {
  const entries = values.map((value, index) =>
    h(
      "div",
      {},
      legendEntry(series[index]),
      h("strong", {}, value == null ? NONE : decimal(value) + unit),
    ),
  );
  return [h("div", {}, time(at)), entries];
}

/** Remembers the point that the user inspects, with the pointer or the arrow keys. */
export class Chart {
  /** @type {number | undefined} */
  #inspected;
  #view;

  /** @param {View} view */
  constructor(view) {
    this.#view = view;
  }

  /** @param {number} [at] */
  #inspect(at) {
    if (at === this.#inspected) return;
    this.#inspected = at;
    this.#view.redraw();
  }

  /**
   * @param {ChartData} data
   * @param {Scales} scales
   * @returns {import("../lib/dom.js").Attributes}
   */
  #handlers({ points }, { x }) {
    const times = points.map(({ at }) => at);
    return {
      onpointermove: ({ currentTarget, clientX }) => {
        const { left, width } = /** @type {Element} */ (currentTarget).getBoundingClientRect();
        /** @param {number} at */
        const distance = (at) => Math.abs(x(at) - ((clientX - left) / width) * 100);
        this.#inspect(times.reduce((best, at) => (distance(at) < distance(best) ? at : best)));
      },
      onkeydown: ({ key }) => {
        const step = Number(key === "ArrowRight") - Number(key === "ArrowLeft");
        if (step)
          this.#inspect(times[times.indexOf(this.#inspected ?? 0) + step] ?? this.#inspected);
      },
      onfocus: () => this.#inspect(this.#inspected ?? times.at(-1)),
      // Removing a focused chart also fires this, in the middle of a redraw.
      onblur: () => setTimeout(() => this.#inspect()),
      onpointerleave: () => this.#inspect(),
    };
  }

  /** @param {ChartData} data */
  render(data) {
    const { points, label } = data;
    if (!points.some(({ values }) => values.some((value) => value != null))) {
      return h("p", { class: "chart no-data" }, "No measurements yet");
    }
    const scale = scales(data);
    const point = points.find(({ at }) => at === this.#inspected);
    const x = point ? scale.x(point.at) : 0;
    const plot = svg(
      "svg",
      {
        role: "img",
        "aria-label": `${label}. Use the arrow keys to read values.`,
        tabindex: 0,
        ...this.#handlers(data, scale),
      },
      axes(scale),
      svg("g", {}, markers(data, scale)),
      lines(data, scale),
      point && svg("line", { class: "cursor", x1: `${x}%`, x2: `${x}%`, y2: "100%" }),
      dots(data, scale, point ?? points[points.length - 1]),
    );
    const tooltip = h(
      "div",
      { class: classes("tooltip", x > 50 && "left"), role: "status" },
      point && [readout(data, point), annotationReadout(data, scale, point)],
    );
    return h("div", { class: "chart" }, plot, tooltip);
  }
}
