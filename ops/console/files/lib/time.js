// Times are Unix timestamps in seconds, as in the API. They are shown in the user's chosen zone.

import { preference } from "./preferences.js";

export const MINUTE = 60;
export const HOUR = 3600;
export const DAY = 86_400;

export const now = () => Date.now() / 1000;

/**
 * The zone's offset from UTC at a given time, in seconds.
 * @param {number} at
 */
export const zoneOffset = (at) =>
  preference("zone") === "utc" ? 0 : -new Date(at * 1000).getTimezoneOffset() * MINUTE;

/**
 * Returns "2026-03-01T13:04:19Z", for exports.
 * @param {number} at
 */
export const isoTime = (at) => `${new Date(at * 1000).toISOString().slice(0, 19)}Z`;

/** Returns "UTC" or "UTC+01:00". */
export function zoneName(at = now()) {
  const offset = zoneOffset(at);
  return offset ? `UTC${offset < 0 ? "-" : "+"}${isoTime(Math.abs(offset)).slice(11, 16)}` : "UTC";
}

/**
 * Returns "2026-03-01 14:04:19".
 * @param {number} at
 */
export const dateTime = (at) =>
  isoTime(at + zoneOffset(at))
    .slice(0, 19)
    .replace("T", " ");

/** @param {number} at */
export const zonedTime = (at) => `${dateTime(at)} ${zoneName(at)}`;

/** @param {number} at */
export const date = (at) => dateTime(at).slice(0, 10);

/**
 * Returns "14:04:19", with the date unless it is today.
 * @param {number} at
 */
export const time = (at) => (date(at) === date(now()) ? dateTime(at).slice(11) : dateTime(at));

/**
 * Like `time`, without seconds.
 * @param {number} at
 */
export const shortTime = (at) => time(at).slice(0, -3);

/**
 * Returns "45 s", "12 min", "3 h 20 min" or "41 d".
 * @param {number} seconds
 */
export function duration(seconds) {
  const minutes = Math.round(seconds / MINUTE);
  if (seconds < 2 * MINUTE) return `${Math.max(0, Math.round(seconds))} s`;
  if (minutes < 60) return `${minutes} min`;
  if (seconds >= 2 * DAY) return `${Math.round(seconds / DAY)} d`;
  return `${Math.floor(minutes / 60)} h${minutes % 60 ? ` ${minutes % 60} min` : ""}`;
}

/**
 * Returns "12 min ago" or "in 3 h".
 * @param {number} at
 */
export function relativeTime(at) {
  const ahead = at - now();
  if (Math.abs(ahead) < 2) return "now";
  return ahead > 0 ? `in ${duration(ahead)}` : `${duration(-ahead)} ago`;
}
