// Reads a time as people type it, or paste it from a log or an abuse report.

import { DAY, isoTime, zoneOffset } from "../../lib/time.js";

const UNIX = /^\d{9,10}$/;
const MAIL = /^(\w{3}, )?\d\d? [a-z]{3} \d{4} \d\d:\d\d(:\d\d)? (GMT|UTC|[+-]\d{4})$/i;
const ISO =
  /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(:\d\d)?(?:\.\d+)? ?(Z|UTC|GMT)?(?:([+-]\d\d):?(\d\d)?)?$/i;

/** @param {string} text */
const secondsOf = (text) => Date.parse(text) / 1000;

/** @param {string} text */
function readings(text) {
  if (UNIX.test(text)) return [Number(text)];
  if (MAIL.test(text)) return [secondsOf(text)];
  const [, date, time, seconds = ":00", utc, hours, minutes = "00"] = ISO.exec(text) ?? [];
  const clock = `${date}T${time}${seconds}`;
  const asUtc = secondsOf(`${clock}Z`);
  // Date.parse turns February 30 into a day in March.
  if (Number.isNaN(asUtc) || isoTime(asUtc) !== `${clock}Z`) return [];
  if (hours) return [secondsOf(`${clock}${hours}:${minutes}`)];
  if (utc) return [asUtc];
  const offsets = new Set([zoneOffset(asUtc - DAY), zoneOffset(asUtc + DAY)]);
  return [...offsets].map((offset) => asUtc - offset).filter((at) => at + zoneOffset(at) === asUtc);
}

/**
 * A time without a zone is in the user's chosen zone.
 * @param {string} text
 * @returns {{at: number | null, problem?: string}} `at` is null if the text is empty or invalid
 */
export function parseTime(text) {
  if (!text) return { at: null };
  const times = readings(text).filter((at) => at >= 0);
  if (times.length === 1) return { at: times[0] };
  const problem = times.length
    ? "This time occurs twice, because daylight saving time ends. Add an offset, such as +01:00."
    : "Enter a valid time as YYYY-MM-DD hh:mm:ss, optionally followed by UTC or an offset such as +01:00.";
  return { at: null, problem };
}
