// The parts that all changes to the configuration have in common.

import { changePreview, leasesLost, lossStatement } from "../../components/change-preview.js";
import { openDialog } from "../../components/dialog.js";
import { link } from "../../components/text.js";
import { toastWithWarnings } from "../../components/toast.js";
import { dataChanged } from "../../lib/view.js";
import { tabHref } from "./links.js";

/** @param {Api["Config"]} config */
export const etagOf = ({ tag }) => `"${tag}"`;

/**
 * The caller without its address.
 * @param {Api["ConfigRevisionEntry"]} entry
 */
export const authorOf = ({ caller }) => caller.replace(/ at \S+$/, "");

/** @param {{revision: number, warnings?: string[]}} outcome */
export function reportApplied({ revision, warnings }) {
  const change = link(tabHref("revisions", { revision }), "View change");
  toastWithWarnings([`Revision ${revision} is active. `, change], warnings);
  dataChanged();
}

/**
 * Shows the effect of a destructive change in a dialog, and returns whether the user applied it.
 * @param {import("../../components/change-check.js").Change} change
 * @param {{title: string, action: string, content: Child}} dialog
 */
export async function confirmChange(change, { title, action, content }) {
  const preview = await change({ dry_run: true });
  return openDialog({
    title,
    action,
    danger: true,
    content: [content, changePreview(preview)],
    acknowledge: lossStatement(preview),
    run: () => change({ max_leases_ended: leasesLost(preview.effect) }).then(reportApplied),
  });
}
