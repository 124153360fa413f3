import { svg } from "../lib/dom.js";

/** Outlines on a grid of 20 by 20. */
const PATHS = {
  dashboard: "M3 3h6v8H3zM12 3h5v4h-5zM12 10h5v7h-5zM3 14h6v3H3z",
  leases: "M3 5h14M3 10h14M3 15h9",
  subnets: "M7.5 2.5h5v4h-5zM2.5 13.5h5v4h-5zM12.5 13.5h5v4h-5zM10 6.5V10M5 13.5V10h10v3.5",
  reservations: "M5 3h10v14l-5-3.5L5 17z",
  history: "M2.5 10a7.5 7.5 0 1 0 15 0 7.5 7.5 0 1 0-15 0M10 6v4l3 2",
  cluster: "M3 3h14v5.5H3zM3 11.5h14V17H3zM6 5.75h.5M6 14.25h.5",
  relays: "M4 7h12l-3-3M16 13H4l3 3",
  events: "M2 10h4l2.5-6 3 12 2.5-6h4",
  configuration: "M3 6h14M3 14h14M7 3.5v5M13 11.5v5",
  access: "M4 9h12v8H4zM7 9V6a3 3 0 0 1 6 0v3",
  search: "M3 9a6 6 0 1 0 12 0A6 6 0 1 0 3 9M13.5 13.5 17 17",
  menu: "M3 5h14M3 10h14M3 15h14",
  close: "m5 5 10 10M15 5 5 15",
  down: "m6 8 4 4 4-4",
  up: "m6 12 4-4 4 4",
  back: "m12 5-5 5 5 5",
  add: "M10 4v12M4 10h12",
  download: "M10 3v10M6 9l4 4 4-4M4 17h12",
  check: "m4 10.5 4 4 8-9",
  alert: "M10 3 2 17h16zM10 8.5V12M10 14.5v.1",
};

/** @typedef {keyof typeof PATHS} IconName */

/**
 * Icons are decorative, so a control also needs text or a label.
 * @param {IconName} name
 */
export const icon = (name) =>
  svg(
    "svg",
    { class: "icon", viewBox: "0 0 20 20", "aria-hidden": "true" },
    svg("path", { d: PATHS[name] }),
  );

export const LOGO_URL = new URL("../logo.svg", import.meta.url).href;
