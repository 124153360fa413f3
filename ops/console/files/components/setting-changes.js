// Changed settings, and conflicts between two people's changes.

import { h } from "../lib/dom.js";
import { joinNames } from "../lib/format.js";
import { optionText } from "../lib/option-values.js";
import { button } from "./button.js";
import { notice } from "./layout.js";

/** @typedef {import("../lib/settings.js").SettingChange[]} Changes */

/** @param {Changes} changes */
export function changeList(changes) {
  const items = changes.map(({ key, before, after }) => {
    const values = [before, after].map((value) => optionText(value) || "none");
    return h("li", {}, h("strong", {}, `${key}: `), values.join(" → "));
  });
  return h("ul", {}, items);
}

/**
 * @param {Changes} myChanges
 * @param {Changes} theirChanges
 * @param {() => unknown} merge
 */
export function conflictNotice(myChanges, theirChanges, merge) {
  const myKeys = myChanges.map(({ key }) => key);
  const overlap = theirChanges.map(({ key }) => key).filter((key) => myKeys.includes(key));
  const resolution = overlap.length
    ? [
        h("p", {}, `You both changed ${joinNames(overlap)}.`),
        button("Merge using my values", merge, { kind: "danger" }),
      ]
    : button("Merge changes", merge);
  const title = h("strong", { role: "alert" }, "Someone else changed these settings.");
  return notice("warning", title, changeList(theirChanges), resolution);
}
