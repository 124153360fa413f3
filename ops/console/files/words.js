/* Numbers, times and states as people read them. */

const MINUTE = 60, HOUR = 3600, DAY = 86_400;
const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** Seconds since 1970. */
export const now = () => Date.now() / 1000;

/** `toLocaleString` would first load the data of a locale, which delays the first view. */
export const number = value => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",").replace("-", "−");

/** `count(2, "client")` is "2 clients". */
export const count = (value, noun, plural = `${noun}s`) => `${number(value)} ${value === 1 ? noun : plural}`;

const clock = date => date.toTimeString().slice(0, 5);

/** A time of day, with the day unless it is today. */
export function time(seconds) {
  if (seconds == null) return "never";
  const date = new Date(seconds * 1000), today = new Date();
  const isToday = date.toDateString() === today.toDateString();
  if (isToday) return clock(date);
  return `${day(seconds)}, ${clock(date)}`;
}

/** A day: the weekday if it is near, otherwise the date. */
export function day(seconds) {
  const date = new Date(seconds * 1000), today = new Date();
  const shown = `${date.getDate()} ${MONTHS[date.getMonth()]}`;
  if (date.getFullYear() !== today.getFullYear()) return `${shown} ${date.getFullYear()}`;
  return Math.abs(seconds - now()) < 6 * DAY ? `${DAYS[date.getDay()]} ${shown}` : shown;
}

/** A time with seconds, for events that follow each other quickly. */
export function exactTime(seconds) {
  const date = new Date(seconds * 1000);
  const isToday = date.toDateString() === new Date().toDateString();
  return `${isToday ? "" : `${day(seconds)}, `}${date.toTimeString().slice(0, 8)}`;
}

/** A duration in its two largest units at most. */
export function duration(seconds) {
  if (seconds == null) return "for ever";
  const rounded = Math.max(0, Math.round(seconds));
  if (rounded < 2 * MINUTE) return `${rounded} s`;
  if (rounded < HOUR) return `${Math.round(rounded / MINUTE)} min`;
  if (rounded < DAY) {
    const hours = Math.floor(rounded / HOUR), minutes = Math.round((rounded % HOUR) / MINUTE);
    return minutes && minutes < 60 ? `${hours} h ${minutes} min` : `${hours + (minutes === 60 ? 1 : 0)} h`;
  }
  return count(Math.round(rounded / DAY), "day");
}

/** The first letter as a capital one. */
export const sentence = text => text && text[0].toUpperCase() + text.slice(1);

/** Puts names together: "a, b and c". */
export function list(names) {
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** Why a member serves no clients: what it does, and what to do about it. */
export const SILENT = {
  starting: ["has just started and has no contact with the others yet", "Wait a moment. If this lasts, look at the network between the members."],
  "no quorum": ["has lost the others for so long that it may promise no address by itself", "Bring another member back. If the others are switched off for good, say so below."],
  returning: ["is in contact again and sends the others what it promised meanwhile", "Wait a moment. It serves by itself then."],
  "not a voter": ["is new or drained, so it cannot serve without the other members", "Start the other members. A new member then begins to serve by itself. Undrain a drained one."],
  "disk slow": ["serves nobody, because its disk does not finish writes", "Check the disk of its machine."],
  "disk failed": ["is not serving because of a disk error or a damaged file", "It repairs a damaged file by itself within a minute. If the disk is full, make room. Otherwise repair the disk and restart the service."],
  replaced: ["was replaced: the cluster went on without it", "Bring it back with `leasehold cluster rejoin` on its machine."],
  "state differs": ["has other data than all others, so it serves nobody", "Bring it back with `leasehold cluster rejoin` on its machine."],
};

/** Whether this member answers clients. */
export const serves = member => member.contact && ["quorum", "isolated", "sole"].includes(member.mode) && member.role === "server";

/** What a member does, in a few words. */
export function activity(member, hasNetwork = true) {
  if (!member.contact) return "Not heard";
  if (member.role === "witness") return "Votes, serves nobody";
  if (member.drain) return member.drain.done ? "Out of service" : "Hands its clients over";
  if (!hasNetwork) return "Waits for a configuration";
  if (member.mode === "isolated") return "On its own: short leases";
  if (member.mode === "silent") return SILENT[member.reason]?.[0].replace(/,? ?because.*$/, "").replace(/^./, letter => letter.toUpperCase()) ?? "Serves nobody";
  return member.mode === "sole" ? "Serves clients, alone" : "Serves clients";
}
