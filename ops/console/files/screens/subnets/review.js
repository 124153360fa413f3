// Shows what would happen if the form were saved.

import { button } from "../../components/button.js";
import { notice } from "../../components/layout.js";
import { muted } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { optionText } from "../../lib/option-values.js";
import { changesOf } from "./changes.js";

/** @import { Draft } from "./draft.js" */
/** @typedef {ReturnType<typeof changesOf>} Changes */

/** @param {Changes} changes */
function changeList(changes) {
  const items = changes.map(({ key, before, after }) =>
    h(
      "li",
      {},
      h("strong", {}, `${key}: `),
      optionText(before) || "none",
      " → ",
      optionText(after) || "none",
    ),
  );
  return h("ul", {}, items);
}

/**
 * @param {Changes} myChanges
 * @param {Changes} theirChanges
 * @param {() => unknown} merge
 */
function conflictNotice(myChanges, theirChanges, merge) {
  const myKeys = myChanges.map(({ key }) => key);
  const overlap = theirChanges.map(({ key }) => key).filter((key) => myKeys.includes(key));
  const resolution = overlap.length
    ? [
        h("p", {}, `You both changed ${joinNames(overlap)}.`),
        button("Merge using my values", merge, { kind: "danger" }),
      ]
    : button("Merge changes", merge);
  return notice(
    "warning",
    h("strong", { role: "alert" }, "Someone else changed these settings."),
    changeList(theirChanges),
    resolution,
  );
}

/**
 * @param {Draft} draft
 * @param {import("../../components/change-check.js").ChangeCheck} check
 * @param {() => unknown} merge
 */
export function reviewContent({ base, theirs, changes, isNew, isReady }, check, merge) {
  if (theirs) return conflictNotice(changes, changesOf(base, theirs), merge);
  if (!isNew && changes.length === 0) return muted("No changes yet.");
  if (!isReady) return muted("Complete the form to see the effect on clients.");
  return [!isNew && changeList(changes), check.render()];
}
