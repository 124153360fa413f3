// The form for one global option.

import { inputField, textOf } from "../../components/form.js";
import { card } from "../../components/layout.js";
import {
  OPTION_FAMILIES,
  loadOptionCatalog,
  optionNameOf,
  optionSuggestions,
} from "../../components/option-editor.js";
import { whenLoaded } from "../../components/states.js";
import { ApiError, api } from "../../lib/api.js";
import { optionLabel } from "../../lib/option-labels.js";
import { optionHint, optionText, parseOption } from "../../lib/option-values.js";
import { etagOf } from "./changes.js";
import { EntryForm } from "./entry-form.js";
import { tabHref } from "./links.js";

/** @import { Family, OptionCatalog } from "../../components/option-editor.js" */
/** @typedef {Required<Api["GlobalOption"]>} Option the value is undefined if it is not set */

const PATHS = /** @type {const} */ ({ ipv4: "/v1/options/{name}", ipv6: "/v1/options6/{name}" });

/**
 * @param {Family} family
 * @param {string} name
 * @returns {Promise<Option>}
 */
async function loadOption(family, name) {
  const { items } = await api.get(OPTION_FAMILIES[family].globals);
  return { name, value: items.find((option) => option.name === name)?.value };
}

/**
 * Global options have no version of their own. This returns the ETag of a revision in which the
 * option still has its base value, so that unrelated changes cause no conflict.
 * @param {Family} family
 * @param {string} name
 * @param {Option} base
 * @param {import("../../components/change-check.js").ChangeQuery} query
 */
async function precondition(family, name, base, { dry_run }) {
  const etag = dry_run ? null : etagOf(await api.get("/v1/config"));
  const { value } = await loadOption(family, name);
  if (JSON.stringify(value) === JSON.stringify(base.value)) return etag;
  if (base.name) throw new ApiError(412, { detail: `Someone else changed ${name}.` });
  throw new ApiError(409, { detail: `${name} is already set. Edit the existing option instead.` });
}

/**
 * @param {Option} initial
 * @param {Option} mine
 * @param {OptionCatalog} catalog
 */
function fields(initial, mine, catalog) {
  const definition = catalog.definitions.get(mine.name);
  const hint = definition
    ? `${optionLabel(definition.name)}, option ${definition.code}. ${optionHint(definition)}`
    : "Text, or JSON for a structured value.";
  return [
    inputField("Name", {
      name: "name",
      value: initial.name,
      list: "option-names",
      required: true,
      readonly: initial.name !== "",
    }),
    optionSuggestions("option-names", catalog),
    inputField("Value", {
      name: "value",
      value: optionText(initial.value),
      class: "mono",
      required: true,
      hint,
    }),
  ];
}

/**
 * @param {FormData} data
 * @param {Option} initial
 * @param {OptionCatalog} [catalog]
 */
function read(data, initial, catalog) {
  const [name, text] = [optionNameOf(textOf(data, "name"), catalog), textOf(data, "value")];
  if (data.get("value") === optionText(initial.value)) return { ...initial, name };
  return { name, value: parseOption(text, catalog?.definitions.get(name), initial.value) };
}

/** @param {View} view */
export function optionForm(view) {
  const family = view.params.get("family") === "ipv6" ? "ipv6" : "ipv4";
  const name = view.params.get("option") ?? "";
  const noun = `${OPTION_FAMILIES[family].protocol} option`;
  const catalog = view.load((signal) => loadOptionCatalog(family, signal));
  const page = new EntryForm(view, {
    noun,
    name,
    back: ["Global options", tabHref("options")],
    load: () => loadOption(family, name),
    fields: (initial, mine) =>
      card(
        { title: `Global ${noun}` },
        whenLoaded(catalog, (data) => fields(initial, mine, data)),
      ),
    read: (data, initial) => read(data, initial, catalog.data),
    save: (mine, base) => async (query) => {
      const ifMatch = await precondition(family, mine.name, base, query);
      return api.put(PATHS[family], { path: { name: mine.name }, query, json: mine, ifMatch });
    },
    remove: (base) => async (query) => {
      const ifMatch = await precondition(family, name, base, query);
      return api.delete(PATHS[family], { path: { name }, query, ifMatch });
    },
    removalEffect:
      "From their next renewal, clients only receive this option if a subnet, class or reservation sets it.",
  });
  view.show(() => page.render());
}
