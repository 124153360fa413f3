// The settings of a reservation as a flat list, for the form, the export and comparisons.

import { withIpv6 } from "./host.js";

/** @import { Host } from "./host.js" */

/**
 * @typedef {object} Setting
 * @property {string} label
 * @property {"words" | "lines"} [list] how a form field separates several values
 * @property {(host: Host) => unknown} read
 * @property {(host: Host, value: unknown) => Host} write
 */

/**
 * Returns a function that defines settings in one part of a reservation.
 * @template Part
 * @param {(host: Host) => Part | null | undefined} partOf
 * @param {(host: Host, changes: object) => Host} update
 * @returns {(key: keyof Part, label: string, list?: Setting["list"]) => Setting}
 */
const settingsIn = (partOf, update) => (key, label, list) => ({
  label,
  list,
  read: (host) => partOf(host)?.[key],
  write: (host, value) => update(host, { [key]: value }),
});

const main = settingsIn(
  (host) => host,
  (host, changes) => ({ ...host, ...changes }),
);
const boot = settingsIn(
  (host) => host.boot,
  (host, changes) => ({ ...host, boot: { ...host.boot, ...changes } }),
);
const ipv6 = settingsIn((host) => host.ipv6, withIpv6);

/** The keys are the CSV columns of `leasehold host export`, in the same order. */
export const SETTINGS = {
  name: main("name", "Name"),
  vpn: main("vpn", "VPN (VRF)"),
  subnet: main("subnet", "IPv4 subnet"),
  mac: main("mac", "MAC address", "words"),
  "client-id": main("client-id", "Client ID", "words"),
  "circuit-id": main("circuit-id", "Circuit ID", "lines"),
  "remote-id": main("remote-id", "Remote ID", "lines"),
  "subscriber-id": main("subscriber-id", "Subscriber ID", "lines"),
  "relay-id": main("relay-id", "Relay ID", "lines"),
  address: main("address", "IPv4 address", "words"),
  hostname: main("hostname", "Hostname"),
  "boot.next_server": boot("next_server", "Boot server address"),
  "boot.server_name": boot("server_name", "Boot server name"),
  "boot.file": boot("file", "Boot file"),
  options: main("options", "DHCPv4 options"),
  classes: main("classes", "Classes", "words"),
  blocked: main("blocked", "Blocked"),
  note: main("note", "Note"),
  lease: main("lease", "IPv4 lease time"),
  "boot.script": boot("script", "iPXE script"),
  "boot.without": boot("without", "Omitted boot settings", "words"),
  labels: main("labels", "Labels", "words"),
  duid: ipv6("duid", "DUID", "words"),
  address6: ipv6("address", "IPv6 address", "words"),
  prefix: ipv6("prefix", "Delegated prefix", "words"),
  options6: ipv6("options", "DHCPv6 options"),
  subnet6: ipv6("subnet", "IPv6 subnet"),
  lease6: ipv6("lease", "IPv6 valid lifetime"),
  key: main("key", "Named key", "lines"),
  transfer: main("transfer", "Transfer to a new device"),
};

/** @param {unknown} value */
export const isUnset = (value) =>
  !value || (typeof value === "object" && Object.keys(value).length === 0);

/**
 * Formats a value as ops/tables/src/hosts.rs does, so that it can be imported again.
 * @param {Setting} setting
 * @param {Host} host
 */
export function settingText(setting, host) {
  const value = setting.read(host);
  if (isUnset(value)) return "";
  if (typeof value !== "object") return String(value);
  const isWords = Array.isArray(value) && !value.some((item) => /\s|^\["/.test(item));
  return isWords ? value.join(" ") : JSON.stringify(value);
}

/**
 * Applies the text of a form field.
 * @param {Host} host
 * @param {Setting} setting
 * @param {string} text
 */
export function withText(host, { list, write }, text) {
  if (!list) return write(host, text || undefined);
  return write(host, text.split(list === "words" ? /[\s,]+/ : /[\r\n]+/).filter(Boolean));
}

/**
 * @param {Host} before
 * @param {Host} after
 */
export const changedSettings = (before, after) =>
  Object.values(SETTINGS).filter((it) => settingText(it, before) !== settingText(it, after));

/**
 * Returns lines such as "Boot file: gold.cm → silver.cm".
 * @param {Host} before
 * @param {Host} after
 */
export function describeChanges(before, after) {
  return changedSettings(before, after).map((setting) => {
    if (setting === SETTINGS.blocked) return after.blocked ? "Blocked" : "Unblocked";
    const values = [before, after].map((host) => settingText(setting, host) || "none");
    return `${setting.label}: ${values.join(" → ")}`;
  });
}

/**
 * Applies our changes on top of theirs. `overwritten` lists the settings in which they disagree.
 * @param {Host} base
 * @param {Host} ours
 * @param {Host} theirs
 */
export function merge(base, ours, theirs) {
  const merged = changedSettings(base, ours).reduce(
    (host, { read, write }) => write(host, read(ours)),
    theirs,
  );
  const theirChanges = changedSettings(base, theirs);
  const overwritten = changedSettings(theirs, merged).filter((it) => theirChanges.includes(it));
  return { merged, overwritten };
}
