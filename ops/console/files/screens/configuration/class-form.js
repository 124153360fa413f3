// The form for one client class.

import { withRulesCaveat } from "../../components/change-preview.js";
import {
  checkbox,
  fieldGrid,
  inputField,
  selectField,
  textAreaField,
  textOf,
} from "../../components/form.js";
import { card } from "../../components/layout.js";
import { OPTION_FAMILIES, OptionEditor } from "../../components/option-editor.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { computedOrText, optionText } from "../../lib/option-values.js";
import { settingsOf, withSetting } from "../../lib/settings.js";
import { FAMILIES, LIMITS, OVERRIDES } from "./class-fields.js";
import { EntryForm } from "./entry-form.js";
import { tabHref } from "./links.js";

/** @import { Family } from "../../components/option-editor.js" */
/** @typedef {Api["ClassEntry"] & {before?: string}} Entry `before` names the class to precede */

const OPTION_TABLES = /** @type {const} */ ({ ipv4: "options", ipv6: "options6" });

/** @param {Array<[key: string, label: string]>[]} groups */
const keysOf = (groups) => groups.flat().map(([key]) => key);

/**
 * @param {Entry} initial
 * @param {Api["ClassEntry"][]} classes
 */
function membershipCard({ name, family, match, ignore, before, version }, classes) {
  /** @type {Array<[string, string]>} */
  const positions = [["", version ? "Unchanged" : "Last"]];
  for (const other of classes)
    if (other.name !== name) positions.push([other.name, `Before ${other.name}`]);
  return card(
    { title: "Membership" },
    fieldGrid(
      inputField("Name", { name: "name", value: name, required: true, readonly: Boolean(version) }),
      selectField("Family", Object.entries(FAMILIES), { name: "family", value: family }),
    ),
    textAreaField("Match expression", {
      name: "match",
      value: match ?? "",
      class: "mono",
      placeholder: 'Example: option.vendor-class-identifier starts-with "Cisco AP"',
      hint: "If this is empty, only reservations assign clients to the class.",
    }),
    selectField("Order", positions, {
      name: "before",
      value: before,
      hint: "If several classes set the same value, the first one applies.",
    }),
    checkbox("Ignore requests: these clients cannot get or renew a lease", {
      name: "ignore",
      checked: ignore,
    }),
  );
}

/**
 * The settings of an unused family stay visible until they are cleared.
 * @param {Family} family
 * @param {Entry} mine
 */
function isRelevant(family, mine) {
  const settings = settingsOf(mine);
  const values = keysOf([OVERRIDES[family], LIMITS[family]]).map((key) => settings.get(key));
  values.push(...Object.values(mine[OPTION_TABLES[family]] ?? {}));
  return [family, "all"].includes(mine.family ?? "ipv4") || values.some((value) => value != null);
}

/**
 * @param {Family} family
 * @param {OptionEditor} editor
 * @param {Entry} initial
 * @param {Entry} mine
 */
function familyCard(family, editor, initial, mine) {
  const settings = settingsOf(initial);
  /**
   * @param {Array<[key: string, label: string]>} fields
   * @param {import("../../lib/dom.js").Attributes} attributes
   */
  const inputs = (fields, attributes) =>
    fields.map(([name, label]) =>
      inputField(label, { name, value: optionText(settings.get(name)), ...attributes }),
    );
  const content = card(
    { title: OPTION_FAMILIES[family].protocol },
    editor.render(initial[OPTION_TABLES[family]]),
    fieldGrid(
      inputs(OVERRIDES[family], { placeholder: "Inherited" }),
      inputs(LIMITS[family], { placeholder: "No limit", type: "number", min: 0 }),
    ),
  );
  return h("div", { hidden: !isRelevant(family, mine) }, content);
}

/**
 * Applies the edited fields. All other settings keep their exact values.
 * @param {FormData} data
 * @param {Entry} initial
 */
function readFields(data, initial) {
  const settings = settingsOf({ family: "ipv4", ...initial });
  const texts = ["name", "family", "match", "before", ...keysOf(Object.values(OVERRIDES))];
  const numbers = keysOf(Object.values(LIMITS));
  let entry = { ...initial };
  if (data.has("ignore") !== Boolean(initial.ignore))
    entry.ignore = data.has("ignore") || undefined;
  for (const key of [...texts, ...numbers]) {
    const text = textOf(data, key);
    if (text === optionText(settings.get(key)).trim()) continue;
    const value = numbers.includes(key) ? Number(text) : computedOrText(text);
    entry = withSetting(entry, key, text ? value : undefined);
  }
  return entry;
}

/**
 * @param {Entry} entry
 * @returns {import("../../components/change-check.js").Change}
 */
function save({ before, ...json }) {
  return async (query) => {
    const request = { json, query: { ...query, before } };
    const outcome = json.version
      ? await api.put("/v1/classes/{name}", { ...request, path: { name: json.name } })
      : await api.post("/v1/classes", request);
    // A dry run does not evaluate classes against existing leases.
    if (json.ignore && query.dry_run)
      outcome.warnings.push(
        "Ignored clients are not counted above. They lose their addresses when their leases expire.",
      );
    return withRulesCaveat(outcome);
  };
}

/** @param {View} view */
export function classForm(view) {
  const name = view.params.get("class") ?? "";
  const path = { name };
  const classes = view.load((signal) => api.get("/v1/classes", { signal }));
  const [editor4, editor6] = [new OptionEditor(view, "ipv4"), new OptionEditor(view, "ipv6")];
  const page = new EntryForm(view, {
    noun: "class",
    name,
    back: ["Classes", tabHref("classes")],
    /** @returns {Promise<Entry>} */
    load: async (signal) => (name ? api.get("/v1/classes/{name}", { path, signal }) : { name }),
    fields: (initial, mine) => [
      membershipCard(initial, classes.data?.items ?? []),
      familyCard("ipv4", editor4, initial, mine),
      familyCard("ipv6", editor6, initial, mine),
    ],
    read: (data, initial) => ({
      ...readFields(data, initial),
      options: editor4.read(data, initial.options),
      options6: editor6.read(data, initial.options6),
    }),
    save,
    remove: (base) => (query) =>
      api
        .delete("/v1/classes/{name}", { path, query: { ...query, version: base.version } })
        .then(withRulesCaveat),
    removalEffect: "From their next renewal, clients no longer get the settings of this class.",
  });
  view.show(() => page.render());
}
