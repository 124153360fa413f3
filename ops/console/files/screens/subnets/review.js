// Shows what would happen if the form were saved.

import { changeList, conflictNotice } from "../../components/setting-changes.js";
import { muted } from "../../components/text.js";
import { changesOf } from "../../lib/settings.js";

/** @import { Draft } from "./draft.js" */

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
