/* The form of a subnet. While it is filled in, the member says what the change would do to clients. */

/** @import * as T from "./types.js" */
import { prefixOf, toText } from "./addresses.js";
import { call, get, may, mayIn, path, reader } from "./api.js";
import { attempt, effectText, goTo } from "./deeds.js";
import { ask, field, h, rich, show } from "./dom.js";
import { optionFields, valueText } from "./options.js";
import { count } from "./words.js";

/** The form is checked when nothing was typed for this time, in milliseconds. */
const PAUSE = 400;
const TIMES = [["default", "Default"], ["min", "Minimum"], ["max", "Maximum"]];
const USUAL_OPTIONS = ["routers", "domain-name-servers", "domain-name"];

/** @type {(subnet: T.Json, query?: T.Json) => string} */
export const subnetPath = ({ prefix, vpn }, query) => path(`v1/subnets/${encodeURIComponent(prefix)}`, { vpn, ...query });
/** @type {(text: string) => string[]} */
const items = text => text.replace(/\s*[-–]\s*/g, "-").split(/[\s,]+/).filter(Boolean);
/** @type {(effect: T.Json) => number} */
const ending = effect => effect.leases_ended + effect.leases_not_renewed;
/** @type {(error: any) => string[]} */
const reasons = error => error.problems?.length ? error.problems.map((/** @type {T.Json} */ { key, reason }) => key ? `${key.replace(/^subnet\[\d+\]\.?/, "") || "subnet"}: ${reason}` : reason) : [error.message];
/** @type {(outcome: T.Json) => any} */
const warnings = outcome => outcome.warnings.map((/** @type {string} */ text) => h("p", { class: "warn" }, rich(text)));

/** Returns the values that differ, with the keys that lead to them.
 * @type {(before: any, after: any, keys?: string[]) => Array<{keys: string[], before: any, after: any}>} */
function differences(before, after, keys = []) {
  if (!keys.length || (keys.length === 1 && ["options", "lease"].includes(keys[0]))) {
    return Object.keys({ ...before, ...after }).filter(key => key !== "version").flatMap(key => differences(before?.[key], after?.[key], [...keys, key]));
  }
  return valueText(before) === valueText(after) ? [] : [{ keys, before, after }];
}

/** Makes the changes from `base` to `mine` in `theirs`, too.
 * @type {(base: T.Json, mine: T.Json, theirs: T.Json) => T.Json} */
function merged(base, mine, theirs) {
  const result = structuredClone(theirs);
  for (const { keys: [key, inner], after } of differences(base, mine)) {
    if (!inner) result[key] = after;
    else if (after === undefined) delete result[key]?.[inner];
    else result[key] = { ...result[key], [inner]: after };
  }
  return result;
}

/** Returns the fields of a subnet, and a function that reads them. Keys without a field stay as they are.
 * @param {T.Json} entry
 * @param {{names: T.Json[], globals: T.Json[], lease?: string}} context
 * @param {boolean} canChange */
function fieldsOf(entry, { names, globals, lease }, canChange) {
  const isNew = !entry.version;
  /** @type {(label: string, name: string, value: any, more?: T.Json, hint?: string) => Element} */
  const input = (label, name, value, more, hint) => field(label, { name, value: valueText(value), readonly: !canChange, ...more }, hint);
  const options = optionFields(entry.options ?? {}, names, { always: USUAL_OPTIONS, globals, canChange });
  /** @type {T.Json[]} */
  const ruled = entry.pool ?? [];
  const about = [input("VLAN", "vlan", entry.vlan, { type: "number", min: 1, max: 4094 }), input("Labels", "labels", entry.labels), input("Note", "note", entry.note),
    input("Excluded ranges", "exclude", entry.exclude), input("Relay agents outside the prefix", "relays", entry.relays), isNew && input("VPN (VRF)", "vpn", entry.vpn, { placeholder: "global" })];
  const nodes = [
    isNew && input("Prefix", "prefix", entry.prefix, { required: true, placeholder: "10.30.0.0/24", oninput: suggest }, "The pool and the router are suggested from it."),
    input("Name", "name", entry.name),
    input("Pools", "pools", entry.pools, { placeholder: "first-last" }, "Separate several ranges by commas."),
    ruled.map((pool, at) => input(`Pool ${at + 1} with its own rules`, `pool.${at}`, pool.range, { required: true }, pool.classes && `For the classes ${pool.classes.join(", ")}.`)),
    options.node,
    h("fieldset", {}, h("legend", {}, "Lease times"), h("div", { class: "three" }, TIMES.map(([key, label]) => input(label, `lease.${key}`, entry.lease?.[key], { placeholder: key === "default" && lease && !entry.lease?.default ? lease : "inherited" }))),
      h("small", {}, "Such as 30m, 12h or 7d.")),
    h("details", {}, h("summary", {}, "VLAN, labels, note and more"), h("div", { class: "stack after" }, about)),
  ];
  /** @type {(form: HTMLFormElement) => T.Json} */
  const read = form => {
    const data = new FormData(form), text = (/** @type {string} */ name) => String(data.get(name) ?? "").trim();
    const given = (/** @type {string} */ name) => text(name) === valueText(entry[name]) ? entry[name] : text(name) || undefined;
    const ranges = (/** @type {string} */ name) => text(name) === valueText(entry[name]) ? entry[name] : items(text(name));
    const times = TIMES.filter(([key]) => text(`lease.${key}`) !== valueText(entry.lease?.[key])).map(([key]) => [key, text(`lease.${key}`) || undefined]);
    return {
      ...entry, ...isNew && { prefix: text("prefix"), vpn: given("vpn") }, name: given("name"), note: given("note"), vlan: Number(text("vlan")) || undefined,
      labels: text("labels").split(/[\s,]+/).filter(Boolean), pools: ranges("pools"), exclude: ranges("exclude"), relays: ranges("relays"),
      pool: ruled.map((pool, at) => ({ ...pool, range: text(`pool.${at}`) })), options: options.read(), lease: { ...entry.lease, ...Object.fromEntries(times) },
    };
  };
  return { nodes, read };
}

/** Fills in the pool and the router, unless the reader has typed others.
 * @param {{target: HTMLInputElement}} event */
function suggest({ target }) {
  const prefix = prefixOf(target.value.trim());
  if (!prefix || prefix.size < 4) return;
  const { first, size } = prefix;
  for (const [name, value] of [["option.routers", toText(first + 1)], ["pools", `${toText(first + (size > 32 ? 10 : 2))}-${toText(first + size - 2)}`]]) {
    const input = /** @type {HTMLInputElement} */ (target.form?.elements.namedItem(name));
    if (!input.value || input.value === input.dataset.suggested) input.value = input.dataset.suggested = value;
  }
}

/** Shows the form of a subnet, or of a new one if `base` has no version.
 * @param {Element} region
 * @param {{view: T.View, vpn?: ?string, names: T.Json[], globals: T.Json[], lease?: string, saved: (entry: T.Json, ...message: any[]) => void}} context
 * @param {T.Json} base the active settings
 * @param {T.Json} draft those that the fields begin with */
export function subnetForm(region, context, base, draft = base) {
  const { view, vpn, saved } = context, isNew = !base.version, canChange = mayIn("network", base), place = { prefix: base.prefix, vpn };
  const { nodes, read } = fieldsOf(draft, context, canChange), preview = h("div", { class: "stack", role: "status" });
  /** @type {(entry: T.Json, query: T.Json) => Promise<T.Json>} */
  const send = (json, query) => isNew ? call("POST", path("v1/subnets", query), { json }) : call("PUT", subnetPath(place, query), { json });
  let timer = 0, checks = 0;

  /** @param {any} error */
  const refused = async error => {
    const theirs = error.status === 412 && await get(subnetPath(place), view).catch(() => null);
    if (!theirs) return show(preview, reasons(error).map(text => h("p", { class: "bad" }, rich(text))));
    const onclick = () => subnetForm(region, context, theirs, merged(base, read(form), theirs));
    show(preview, h("div", { class: "note soon" }, h("h2", {}, "Somebody else changed this subnet first"),
      differences(base, theirs).map(({ keys, before, after }) => h("p", {}, `${keys.join(".")}: ${valueText(before) || "none"} → ${valueText(after) || "none"}`)),
      h("p", {}, "Where both of you changed a field, your value stays."), h("button", { type: "button", onclick }, "Add mine to it")));
  };
  /** Shows what the change would do, and returns the number of clients that lose their addresses. */
  const check = async () => {
    const entry = read(form), mine = ++checks;
    if (!entry.prefix || !differences(base, entry).length) return void show(preview, !isNew && h("p", { class: "soft" }, "Nothing is changed."));
    try {
      const outcome = await send(entry, { dry_run: true }), lost = ending(outcome.effect);
      if (mine !== checks) return;
      show(preview, h("div", { class: "stack" }, effectText(outcome.effect), warnings(outcome)),
        lost > 0 && h("label", { "data-key": lost }, h("input", { type: "checkbox", name: "sure" }), ` ${count(lost, "client")} may lose ${lost === 1 ? "its address" : "their addresses"}. That is meant.`));
      return lost;
    } catch (error) {
      if (mine === checks) await refused(error);
    }
  };
  const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => {
    if (target.name === "sure") return;
    clearTimeout(timer);
    timer = setTimeout(check, PAUSE);
  };
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    clearTimeout(timer);
    const entry = read(form), lost = await check();
    if (lost === undefined) return;
    if (lost > 0 && !new FormData(form).has("sure")) return preview.querySelector("input")?.focus();
    const message = isNew ? `Add ${entry.prefix}` : `${entry.prefix}: ${differences(base, entry).map(({ keys }) => keys.join(".").replace("options.", "")).join(", ")}`;
    try {
      const outcome = await send(entry, { max_leases_ended: lost, message });
      saved(entry, `Revision ${outcome.revision} is active at all members. `, h("a", { href: "#history" }, "History"), outcome.warnings.map((/** @type {string} */ text) => [h("br", {}), rich(text)]));
    } catch (error) {
      await refused(error);
    }
  };
  const remove = async () => {
    const removal = (/** @type {T.Json} */ query) => attempt(() => call("DELETE", subnetPath(place, { version: base.version, ...query })));
    const outcome = await removal({ dry_run: true }), lost = outcome && ending(outcome.effect);
    const isYes = outcome && await ask({ question: `Remove ${base.prefix}?`, deed: "Remove", text: [effectText(outcome.effect), warnings(outcome)], confirmed: lost > 0 && "That is meant" });
    if (isYes && await removal({ max_leases_ended: lost, message: `Remove ${base.prefix}` })) goTo("subnets", `${base.prefix} is removed.`);
  };
  const form = /** @type {HTMLFormElement} */ (h("form", { class: "form", "aria-label": "Settings", oninput, onsubmit }, nodes, preview,
    canChange && h("p", { class: "row" }, h("button", { class: "primary" }, isNew ? "Add the subnet" : "Apply"),
      isNew ? h("a", { class: "button", href: "#subnets" }, "Cancel") : h("button", { type: "button", onclick: remove }, "Remove…"))));
  const limit = may("network") && !canChange && h("p", { class: "note" }, `This subnet does not have the label ${reader.label}, so you cannot change it.`);
  region.replaceChildren(h("div", { class: "stack" }, !isNew && h("h2", {}, "Settings"), limit, form));
  if (draft !== base) check();
}
