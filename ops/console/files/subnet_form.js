/* The fields of a subnet of either family. */

/** @import * as T from "./types.js" */
import { prefixOf, toText } from "./addresses.js";
import { mayIn, path, reader } from "./api.js";
import { h } from "./dom.js";
import { optionFields } from "./options.js";
import { LIFETIMES, inputs, readers, settingsForm, timeFields } from "./settings_form.js";

/** The differences between the families. `list` names both the screen and the call. */
const IPV4 = { list: "subnets", example: "10.30.0.0/24", times: [["default", "Default"], ["min", "Minimum"], ["max", "Maximum"]], usual: ["routers", "domain-name-servers", "domain-name"] };
const IPV6 = { list: "subnets6", example: "2001:db8:1::/64", times: LIFETIMES, usual: ["dns-servers", "domain-list"] };

/** @type {(subnet: T.Json, query?: T.Json) => string} */
export const subnetPath = ({ prefix, vpn }, query) => path(`v1/${(prefix.includes(":") ? IPV6 : IPV4).list}/${encodeURIComponent(prefix)}`, { vpn, ...query });

/** Returns the fields of a subnet, and a function that reads them. Keys without a field stay as they are.
 * @param {T.Json} entry
 * @param {{names: T.Json[], globals: T.Json[], lease?: string, isIpv6?: boolean}} context
 * @param {boolean} canChange */
function fieldsOf(entry, { names, globals, lease, isIpv6 }, canChange) {
  const isNew = !entry.version, family = isIpv6 ? IPV6 : IPV4;
  const input = inputs(canChange);
  const options = optionFields(entry.options ?? {}, names, { always: family.usual, globals, canChange });
  /** @type {T.Json[]} */
  const ruled = entry.pool ?? [];
  const about = [input("VLAN", "vlan", entry.vlan, { type: "number", min: 1, max: 4094 }), input("Labels", "labels", entry.labels), input("Note", "note", entry.note),
    input("Excluded ranges", "exclude", entry.exclude), input("Relay agents outside the prefix", "relays", entry.relays),
    isIpv6 && input("Interface IDs", "interface_ids", entry.interface_ids, {}, "They select the subnet if a relay agent has no global address."), isNew && input("VPN (VRF)", "vpn", entry.vpn, { placeholder: "global" })];
  const nodes = [
    isNew && input("Prefix", "prefix", entry.prefix, { required: true, placeholder: family.example, oninput: suggest }, isIpv6 ? "The pool is suggested from it." : "The pool and the router are suggested from it."),
    input("Name", "name", entry.name),
    input("Pools", "pools", entry.pools, { placeholder: "first-last" }, "Separate several ranges by commas."),
    ruled.map((pool, at) => input(`Pool ${at + 1} with its own rules`, `pool.${at}`, pool.range, { required: true }, pool.classes && `For the classes ${pool.classes.join(", ")}.`)),
    isIpv6 && input("Prefix pools", "prefix_pools", entry.prefix_pools, {}, "Their names, separated by commas."),
    options.node,
    timeFields(family.times, entry, canChange, lease),
    h("details", {}, h("summary", {}, "VLAN, labels, note and more"), h("div", { class: "stack after" }, about)),
  ];
  /** @type {(form: HTMLFormElement) => T.Json} */
  const read = form => {
    const { text, given, ranges, words, ...typed } = readers(form, entry);
    return {
      ...entry, ...isNew && { prefix: text("prefix"), vpn: given("vpn") }, name: given("name"), note: given("note"), vlan: Number(text("vlan")) || undefined,
      ...isIpv6 && { prefix_pools: typed.names("prefix_pools"), interface_ids: typed.names("interface_ids") },
      labels: words("labels"), pools: ranges("pools"), exclude: ranges("exclude"), relays: ranges("relays"),
      pool: ruled.map((pool, at) => ({ ...pool, range: text(`pool.${at}`) })), options: options.read(), lease: typed.lease(family.times),
    };
  };
  return { nodes, read };
}

/** Fills in the pool and the router, unless the reader has typed others.
 * @param {{target: HTMLInputElement}} event */
function suggest({ target }) {
  const text = target.value.trim(), { first = 0, size = 0 } = prefixOf(text) ?? {};
  const ipv4 = size < 4 ? [] : [["option.routers", toText(first + 1)], ["pools", `${toText(first + (size > 32 ? 10 : 2))}-${toText(first + size - 2)}`]];
  for (const [name, value] of text.endsWith("::/64") ? [["pools", text]] : ipv4) {
    const input = /** @type {HTMLInputElement} */ (target.form?.elements.namedItem(name));
    if (input && (!input.value || input.value === input.dataset.suggested)) input.value = input.dataset.suggested = value;
  }
}

/** Shows the form of a subnet, or of a new one if `base` has no version.
 * @param {Element} region
 * @param {{view: T.View, vpn?: ?string, names: T.Json[], globals: T.Json[], lease?: string, isIpv6?: boolean, saved: (entry: T.Json, ...message: any[]) => void}} context
 * @param {T.Json} base the active settings */
export function subnetForm(region, context, base) {
  const { view, vpn, saved } = context, { list } = context.isIpv6 ? IPV6 : IPV4, canChange = mayIn("network", base);
  settingsForm(region, {
    view, saved, list, canChange, noun: "subnet", key: "prefix", fields: entry => fieldsOf(entry, context, canChange),
    url: query => base.version ? subnetPath({ prefix: base.prefix, vpn }, query) : path(`v1/${list}`, { ...query }),
    limit: `This subnet does not have the label ${reader.label}, so you cannot change it.`,
  }, base);
}
