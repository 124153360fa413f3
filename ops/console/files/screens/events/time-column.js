import { timestamp } from "../../components/text.js";
import { dateTime, isoTime } from "../../lib/time.js";

/** @type {import("../../components/table.js").Column<{at: number}>} */
export const TIME = {
  title: "Time",
  sort: "time",
  value: ({ at }) => isoTime(at),
  cell: ({ at }) => timestamp(at, dateTime),
};
