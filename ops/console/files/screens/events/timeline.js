// Draws one lane per member. The event list has the same information as text.

import { timeTicks } from "../../components/chart.js";
import { row } from "../../components/layout.js";
import { h, svg } from "../../lib/dom.js";
import { duration, time } from "../../lib/time.js";

/** @import { Lane, Period, Span, State } from "./lanes.js" */
/** @typedef {(at: number) => number} Scale maps a time to a percentage of the width */

/** @type {Record<State, {label: string, look: string}>} */
const STATES = {
  up: { label: "Up", look: "good" },
  unreachable: { label: "Unreachable", look: "critical" },
  no_quorum: { label: "No quorum", look: "warning" },
  drained: { label: "Drained", look: "drained" },
  stopped: { label: "Stopped", look: "neutral" },
  unknown: { label: "Unknown", look: "unknown" },
};
/** Narrower spans have no room for a caption. */
const CAPTION_MIN_PERCENT = 13;

/**
 * @param {Period} period
 * @param {Scale} x
 */
const extent = ({ from, to }, x) => ({ x: `${x(from)}%`, width: `${x(to) - x(from)}%` });

/**
 * @param {string} label
 * @param {Period} period
 */
const tooltip = (label, { from, to }) =>
  svg("title", {}, `${label} from ${time(from)} to ${time(to)} (${duration(to - from)})`);

/**
 * @param {Span} span
 * @param {Scale} x
 */
function bar(span, x) {
  const { state, from, to } = span;
  const { label, look } = STATES[state];
  const hasCaption = state !== "up" && x(to) - x(from) >= CAPTION_MIN_PERCENT;
  return svg(
    "g",
    { class: `span ${look}` },
    tooltip(label, span),
    svg("rect", { ...extent(span, x), y: 10, height: 24, rx: 2 }),
    hasCaption && svg("text", { x: `${x((from + to) / 2)}%`, y: 26 }, label),
  );
}

/**
 * @param {Lane} lane
 * @param {Scale} x
 */
function leaderMarks({ terms, elections }, x) {
  const lines = terms.map((term) =>
    svg("rect", { ...extent(term, x), y: 20, height: 4 }, tooltip("Leader", term)),
  );
  const dots = elections.map((at) =>
    svg(
      "circle",
      { cx: `${x(at)}%`, cy: 22, r: 6 },
      svg("title", {}, `Elected leader at ${time(at)}`),
    ),
  );
  return svg("g", { class: "leader" }, lines, dots);
}

/**
 * Returns "Unreachable 12 s, Drained 5 min".
 * @param {Span[]} interruptions
 */
function summary(interruptions) {
  /** @type {Map<State, number>} */
  const totals = new Map();
  for (const { state, from, to } of interruptions)
    totals.set(state, (totals.get(state) ?? 0) + to - from);
  return (
    [...totals]
      .map(([state, seconds]) => `${STATES[state].label} ${duration(seconds)}`)
      .join(", ") || "No interruptions"
  );
}

/**
 * @param {Lane} lane
 * @param {Scale} x
 * @param {number[]} ticks
 */
function laneRow(lane, x, ticks) {
  const up = lane.spans.filter(({ state }) => state === "up");
  const interruptions = lane.spans.filter(({ state }) => state !== "up");
  const name = h("strong", {}, lane.name, lane.isRemoved && " (removed)");
  // Interruptions are drawn last, so that their outline shows even the shortest one.
  const plot = svg(
    "svg",
    { "aria-hidden": "true" },
    ticks.map((at) => svg("line", { x1: `${x(at)}%`, x2: `${x(at)}%`, y2: "100%" })),
    [...up, ...interruptions].map((span) => bar(span, x)),
    leaderMarks(lane, x),
  );
  return h(
    "div",
    { class: "lane", "data-key": lane.id },
    h("div", {}, name, h("small", {}, summary(interruptions))),
    plot,
  );
}

/**
 * @param {Lane[]} lanes
 * @param {Period} period
 */
export function timeline(lanes, { from, to }) {
  /** @type {Scale} */
  const x = (at) => ((at - from) / (to - from)) * 100;
  const { times, timeLabel } = timeTicks(from, to - from);
  const labels = times.map((at) => svg("text", { x: `${x(at)}%`, y: 14 }, timeLabel(at)));
  const keys = [{ label: "Leader", look: "leader" }, ...Object.values(STATES)];
  return h(
    "div",
    { class: "member-timeline" },
    lanes.map((lane) => laneRow(lane, x, times)),
    h("div", { class: "lane axis" }, h("div"), svg("svg", { "aria-hidden": "true" }, labels)),
    row(keys.map(({ label, look }) => h("span", { class: `legend ${look}` }, label))),
  );
}
