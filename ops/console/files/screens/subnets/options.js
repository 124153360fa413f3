// The DHCP options of a subnet or prefix pool, with the global options that it inherits.

import { valueOf } from "../../components/form.js";
import { card } from "../../components/layout.js";
import {
  loadOptionCatalog,
  optionNameOf,
  optionSuggestions,
} from "../../components/option-editor.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { mono, tag } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { capitalize } from "../../lib/format.js";
import { navigate } from "../../lib/location.js";
import { optionLabel } from "../../lib/option-labels.js";
import { optionText } from "../../lib/option-values.js";
import { KINDS, editHref, mayEdit } from "./kinds.js";

/** @import { OptionCatalog } from "../../components/option-editor.js" */
/** @import { Entry } from "./requests.js" */

/**
 * @param {Api["Utilization"]} subnet
 * @param {Entry} entry
 * @param {OptionCatalog} catalog
 */
function optionTable({ kind }, { options = {}, network, when, pool }, { definitions, globals }) {
  const rows = [...new Map([...globals, ...Object.entries(options)])];
  const source = capitalize(KINDS[kind].noun);
  const list = table(rows, {
    label: "Options",
    columns: [
      { title: "Option", cell: ([name]) => h("span", { title: name }, optionLabel(name)) },
      { title: "Code", optional: true, value: ([name]) => definitions.get(name)?.code },
      { title: "Value", cell: ([, value]) => mono(optionText(value)) },
      { title: "Source", cell: ([name]) => tag(name in options ? source : "Global") },
    ],
  });
  const caveat = "Shared network, per-pool and conditional options are not shown.";
  return [
    rows.length ? list : emptyState("No options"),
    (network || when || pool) && h("small", {}, caveat),
  ];
}

/**
 * Opens the form with a field for the chosen option.
 * @param {Api["Utilization"]} subnet
 * @param {OptionCatalog} catalog
 */
function optionPicker(subnet, catalog) {
  const list = "option-names";
  const input = h("input", {
    class: "small",
    list,
    "aria-label": "Add option",
    placeholder: "Add option",
    onchange(event) {
      const name = optionNameOf(valueOf(event).trim(), catalog);
      if (name) navigate(editHref(subnet, name));
    },
  });
  return [input, optionSuggestions(list, catalog)];
}

/**
 * Returns the function that draws the card.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 * @param {import("../../lib/resource.js").Resource<Entry>} settings
 */
export function optionsCard(view, subnet, settings) {
  const catalog = view.load((signal) => loadOptionCatalog(KINDS[subnet.kind].family, signal));
  return () =>
    card(
      {
        title: "Options",
        actions: mayEdit(subnet) && catalog.data && optionPicker(subnet, catalog.data),
      },
      whenLoaded(settings, (entry) =>
        whenLoaded(catalog, (data) => optionTable(subnet, entry, data)),
      ),
    );
}
