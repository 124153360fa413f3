// The settings that the form shows, and how their text is read.

import { optionText } from "../../lib/option-values.js";

/** @import { Kind } from "./kinds.js" */
/** @import { Entry } from "./requests.js" */

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {(entry: Entry) => unknown} get
 * @property {(entry: Entry, text: string) => Entry} set
 * @property {Attributes} attributes
 */
/** @typedef {Omit<import("../../components/form.js").FieldOptions, "name">} Attributes */
/** @typedef {Record<"general" | "pools" | "times" | "advanced", Field[]>} FieldGroups */

/** @param {string} text */
const names = (text) => text.split(/\s*,\s*/).filter(Boolean);
/** @param {string} text */
const words = (text) => text.split(/[\s,]+/).filter(Boolean);
/** @param {string} text */
const ranges = (text) => words(text.replace(/\s*[-–]\s*/g, "-"));

/**
 * @template {keyof Entry} Key
 * @param {string} label
 * @param {Key} name
 * @param {(text: string) => Entry[Key]} parse
 * @param {Attributes} [attributes]
 * @returns {Field}
 */
const field = (label, name, parse, attributes = {}) => ({
  name,
  label,
  attributes,
  get: (entry) => entry[name],
  set: (entry, text) => ({ ...entry, [name]: text ? parse(text) : undefined }),
});

/**
 * @param {string} label
 * @param {string} key
 * @param {string} [hint]
 * @returns {Field}
 */
const timeField = (label, key, hint) => ({
  name: `lease.${key}`,
  label,
  attributes: { placeholder: "Inherited", hint },
  get: ({ lease }) => lease?.[key],
  set: (entry, text) => ({ ...entry, lease: { ...entry.lease, [key]: text || undefined } }),
});

/**
 * The range of a pool that has its own settings.
 * @param {Api["PoolEntry"]} pool
 * @param {number} index
 * @returns {Field}
 */
const customPoolField = (pool, index) => ({
  name: `pool.${index}`,
  label: `Custom pool ${index + 1}`,
  attributes: {
    required: true,
    class: "mono",
    hint: pool.classes?.length ? `Classes: ${pool.classes.join(", ")}` : "Has its own settings.",
  },
  get: (entry) => entry.pool?.[index].range,
  set: (entry, text) => ({
    ...entry,
    pool: entry.pool?.with(index, { ...pool, range: ranges(text).join() }),
  }),
});

const TIME_HINT = "For example 30m, 12h or 7d.";
const LEASE_TIMES = [
  timeField("Lease time", "default", TIME_HINT),
  timeField("Minimum lease time", "min"),
  timeField("Maximum lease time", "max"),
];
const LIFETIMES = [
  timeField("Preferred lifetime", "preferred", TIME_HINT),
  timeField("Valid lifetime", "valid"),
];
const LABELS = field("Labels", "labels", words);
const VPN = field("VPN (VRF)", "vpn", String, { placeholder: "Global" });
const PREFIX_POOLS = field("Prefix pools", "prefix_pools", names, {
  hint: "Names, in order of preference.",
});
const INTERFACE_IDS = field("Interface IDs", "interface_ids", names, {
  hint: "For relay agents without a global address.",
});

/**
 * @param {Entry} entry
 * @param {boolean} isIpv6
 * @returns {FieldGroups}
 */
function subnetFields({ version, pool = [] }, isIpv6) {
  const placeholder = "10.30.0.0/24 or 2001:db8:30::/64";
  const hint = "Ranges (first-last) or prefixes, separated by commas.";
  return {
    general: [
      field("Prefix", "prefix", String, {
        required: true,
        readonly: Boolean(version),
        class: "mono",
        placeholder,
      }),
      field("Name", "name", String),
    ],
    pools: [
      field("Pools", "pools", ranges, { class: "mono", hint }),
      field("Excluded ranges", "exclude", ranges, { class: "mono" }),
      ...pool.map(customPoolField),
      ...(isIpv6 ? [PREFIX_POOLS] : []),
    ],
    times: isIpv6 ? LIFETIMES : LEASE_TIMES,
    advanced: [
      field("VLAN", "vlan", Number, { type: "number", min: 1, max: 4094 }),
      LABELS,
      field("Note", "note", String),
      field("Relay agents", "relays", words, {
        class: "mono",
        hint: "Only needed for addresses outside the prefix.",
      }),
      ...(isIpv6 ? [INTERFACE_IDS] : []),
      ...(version ? [] : [VPN]),
    ],
  };
}

/**
 * @param {Entry} entry
 * @returns {FieldGroups}
 */
const prefixPoolFields = ({ version }) => ({
  general: [
    field("Prefix", "prefix", String, {
      required: true,
      class: "mono",
      placeholder: "2001:db8:100::/40",
    }),
    field("Name", "name", String, { required: true, readonly: Boolean(version) }),
  ],
  pools: [
    field("Delegated length", "length", Number, {
      required: true,
      type: "number",
      min: 16,
      max: 64,
    }),
    field("Excluded prefixes", "exclude", ranges, {
      class: "mono",
      hint: "Delegated only by reservation.",
    }),
  ],
  times: LIFETIMES,
  advanced: [
    field("Classes", "classes", names, { placeholder: "All clients" }),
    LABELS,
    field("Link subnet", "link_subnet", Number, {
      type: "number",
      min: 0,
      hint: "Index of the /64 for the client's uplink (RFC 6603).",
    }),
    ...(version ? [] : [VPN]),
  ],
});

/**
 * @param {Kind} kind
 * @param {Entry} entry
 */
export const fieldGroups = (kind, entry) =>
  kind === "prefix_pool" ? prefixPoolFields(entry) : subnetFields(entry, kind === "subnet6");

/**
 * The text that a field starts with. An input element cannot hold line breaks.
 * @param {Field} field
 * @param {Entry} entry
 */
export const initialText = (field, entry) => optionText(field.get(entry)).replace(/[\r\n]+/g, " ");

/**
 * Applies the edited fields to an entry. All other settings keep their exact values.
 * @param {Kind} kind
 * @param {Entry} initial
 * @param {FormData} data
 */
export function readFields(kind, initial, data) {
  let entry = initial;
  for (const field of Object.values(fieldGroups(kind, initial)).flat()) {
    const text = data.get(field.name);
    if (typeof text === "string" && text !== initialText(field, initial))
      entry = field.set(entry, text.trim());
  }
  return entry;
}

/**
 * Names the settings of an entry that only the configuration editor can change.
 * @param {Entry} entry
 */
export function otherSettings(entry) {
  const settings = {
    "shared network": entry.network,
    RADIUS: entry.radius,
    "allocation strategy": entry.allocation,
    "client handling": entry.clients,
    "network boot": entry.boot,
    "per-pool settings": entry.pool,
    "conditional settings": entry.when,
    reservations: entry.reservation,
  };
  return Object.entries(settings).flatMap(([name, value]) => (value ? name : []));
}
