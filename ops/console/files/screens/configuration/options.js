// The options that apply to all subnets.

import { button } from "../../components/button.js";
import { card, columns } from "../../components/layout.js";
import { OPTION_FAMILIES, loadOptionCatalog } from "../../components/option-editor.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { lines, link, mono } from "../../components/text.js";
import { optionLabel } from "../../lib/option-labels.js";
import { optionText } from "../../lib/option-values.js";
import { may } from "../../lib/session.js";
import { tabHref } from "./links.js";

/** @import { Family, OptionCatalog } from "../../components/option-editor.js" */

/**
 * @param {Family} family
 * @param {OptionCatalog} catalog
 */
function optionTable(family, { definitions, globals }) {
  const label = `${OPTION_FAMILIES[family].protocol} options`;
  if (globals.size === 0) {
    const text = "Global options apply unless a subnet, class or reservation overrides them.";
    return emptyState(`No global ${label}`, { icon: "configuration", text });
  }
  return table([...globals], {
    label,
    rowKey: ([name]) => name,
    columns: [
      {
        title: "Name",
        cell: ([name]) =>
          may("network") ? link(tabHref("options", { family, option: name }), name) : name,
      },
      { title: "Description", optional: true, value: ([name]) => optionLabel(name) },
      { title: "Code", optional: true, value: ([name]) => definitions.get(name)?.code },
      { title: "Value", cell: ([, value]) => lines([value].flat().map(optionText).map(mono)) },
    ],
  });
}

/**
 * @param {View} view
 * @param {Family} family
 */
function familyCard(view, family) {
  const { protocol } = OPTION_FAMILIES[family];
  const catalog = view.load((signal) => loadOptionCatalog(family, signal));
  const target = tabHref("options", { family, option: "" });
  return () => {
    const actions =
      may("network") && button(`Add ${protocol} option`, target, { icon: "add", small: true });
    return card(
      { title: protocol, actions },
      whenLoaded(catalog, (data) => optionTable(family, data)),
    );
  };
}

/** @param {View} view */
export function optionsTab(view) {
  const cards = [familyCard(view, "ipv4"), familyCard(view, "ipv6")];
  return () => columns(cards.map((draw) => draw()));
}
