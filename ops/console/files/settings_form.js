/* The form of a subnet or a prefix pool. While it is filled in, the member says what the change would do to clients. */

/** @import * as T from "./types.js" */
import { call, get, may } from "./api.js";
import { attempt, effectText, goTo } from "./deeds.js";
import { ask, field, h, rich, show } from "./dom.js";
import { valueText } from "./options.js";
import { count } from "./words.js";

/**
 * @typedef {object} FormSpec
 * @property {T.View} view
 * @property {string} noun
 * @property {string} key the setting that names an entry
 * @property {string} list the screen to go back to
 * @property {(query?: T.Json) => string} url that of the entry; for a new one, that of its collection
 * @property {boolean} canChange
 * @property {string} limit why a token with a label cannot change it
 * @property {(entry: T.Json) => {nodes: any[], read: (form: HTMLFormElement) => T.Json}} fields
 * @property {(entry: T.Json, ...message: any[]) => void} saved
 */

/** The form is checked when nothing was typed for this time, in milliseconds. */
const PAUSE = 400;
export const LIFETIMES = [["preferred", "Preferred"], ["valid", "Valid"]];

/** @type {(text: string) => string[]} */
const items = text => text.replace(/\s*[-–]\s*/g, "-").split(/[\s,]+/).filter(Boolean);
/** @type {(effect: T.Json) => number} */
const ending = effect => effect.leases_ended + effect.leases_not_renewed;
/** @type {(error: any, noun: string) => string[]} */
const reasons = (error, noun) => error.problems?.length ? error.problems.map((/** @type {T.Json} */ { key, reason }) => key ? `${key.replace(/^(subnet6?|prefix_pool)\[\d+\]\.?/, "") || noun}: ${reason}` : reason) : [error.message];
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

/** @type {(canChange: boolean) => (label: string, name: string, value: any, more?: T.Json, hint?: string) => Element} */
export const inputs = canChange => (label, name, value, more, hint) => field(label, { name, value: valueText(value), readonly: !canChange, ...more }, hint);

/** @type {(times: string[][], entry: T.Json, canChange: boolean, inherited?: string) => Element} */
export const timeFields = (times, { lease }, canChange, inherited) => h("fieldset", {}, h("legend", {}, times === LIFETIMES ? "Lifetimes" : "Lease times"),
  h("div", { class: "three" }, times.map(([key, label]) => inputs(canChange)(label, `lease.${key}`, lease?.[key], { placeholder: key === "default" && inherited && !lease?.default ? inherited : "inherited" }))),
  h("small", {}, "Such as 30m, 12h or 7d."));

/** Returns functions that read a field by its name. A field that was not changed gives the value of `entry` exactly.
 * @param {HTMLFormElement} form
 * @param {T.Json} entry */
export function readers(form, entry) {
  const data = new FormData(form), text = (/** @type {string} */ name) => String(data.get(name) ?? "").trim();
  /** @type {(parse: (text: string) => any) => (name: string) => any} */
  const reading = parse => name => text(name) === valueText(entry[name]) ? entry[name] : parse(text(name));
  /** @type {(times: string[][]) => T.Json} */
  const lease = times => ({ ...entry.lease, ...Object.fromEntries(times.filter(([key]) => text(`lease.${key}`) !== valueText(entry.lease?.[key])).map(([key]) => [key, text(`lease.${key}`) || undefined])) });
  return {
    text, lease, given: reading(typed => typed || undefined), integer: reading(typed => typed ? Number(typed) : undefined), ranges: reading(items),
    words: reading(typed => typed.split(/[\s,]+/).filter(Boolean)), names: reading(typed => typed.split(/\s*,\s*/).filter(Boolean)),
  };
}

/** Shows the form of an entry, or of a new one if `base` has no version.
 * @param {Element} region
 * @param {FormSpec} spec
 * @param {T.Json} base the active settings
 * @param {T.Json} draft those that the fields begin with */
export function settingsForm(region, spec, base, draft = base) {
  const { view, noun, key, list, url, canChange, saved } = spec, isNew = !base.version;
  const { nodes, read } = spec.fields(draft), preview = h("div", { class: "stack", role: "status" });
  /** @type {(entry: T.Json, query: T.Json) => Promise<T.Json>} */
  const send = (json, query) => call(isNew ? "POST" : "PUT", url(query), { json });
  let timer = 0, checks = 0;

  /** @param {any} error */
  const refused = async error => {
    const theirs = error.status === 412 && await get(url(), view).catch(() => null);
    if (!theirs) return show(preview, reasons(error, noun).map(text => h("p", { class: "bad" }, rich(text))));
    const onclick = () => settingsForm(region, spec, theirs, merged(base, read(form), theirs));
    show(preview, h("div", { class: "note soon" }, h("h2", {}, `Somebody else changed this ${noun} first`),
      differences(base, theirs).map(({ keys, before, after }) => h("p", {}, `${keys.join(".")}: ${valueText(before) || "none"} → ${valueText(after) || "none"}`)),
      h("p", {}, "Where both of you changed a field, your value stays."), h("button", { type: "button", onclick }, "Add mine to it")));
  };
  /** Shows what the change would do, and returns the number of clients that lose their addresses. */
  const check = async () => {
    const entry = read(form), mine = ++checks;
    if (!entry[key] || !entry.prefix || !differences(base, entry).length) return void show(preview, !isNew && h("p", { class: "soft" }, "Nothing is changed."));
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
    const message = isNew ? `Add ${entry[key]}` : `${entry[key]}: ${differences(base, entry).map(({ keys }) => keys.join(".").replace("options.", "")).join(", ")}`;
    try {
      const outcome = await send(entry, { max_leases_ended: lost, message });
      dispatchEvent(new Event("changed"));
      saved(entry, `Revision ${outcome.revision} is active at all members. `, h("a", { href: "#history" }, "History"), outcome.warnings.map((/** @type {string} */ text) => [h("br", {}), rich(text)]));
    } catch (error) {
      await refused(error);
    }
  };
  const remove = async () => {
    const removal = (/** @type {T.Json} */ query) => attempt(() => call("DELETE", url({ version: base.version, ...query })));
    const outcome = await removal({ dry_run: true }), lost = outcome && ending(outcome.effect);
    const isYes = outcome && await ask({ question: `Remove ${base[key]}?`, deed: "Remove", text: [effectText(outcome.effect), warnings(outcome)], confirmed: lost > 0 && "That is meant" });
    if (isYes && await removal({ max_leases_ended: lost, message: `Remove ${base[key]}` })) goTo(list, `${base[key]} is removed.`);
  };
  const form = /** @type {HTMLFormElement} */ (h("form", { class: "form", "aria-label": "Settings", oninput, onsubmit }, nodes, preview,
    canChange && h("p", { class: "row" }, h("button", { class: "primary" }, isNew ? `Add the ${noun}` : "Apply"),
      isNew ? h("a", { class: "button", href: `#${list}` }, "Cancel") : h("button", { type: "button", onclick: remove }, "Remove…"))));
  const limit = may("network") && !canChange && h("p", { class: "note" }, spec.limit);
  region.replaceChildren(h("div", { class: "stack" }, !isNew && h("h2", {}, "Settings"), limit, form));
  if (draft !== base) check();
}
