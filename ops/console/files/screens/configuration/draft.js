// Unapplied text, which survives navigation, a reload and an expired session in this browser tab.

import { draftKey } from "../../lib/user-data.js";

/** @typedef {{base: Api["Config"], text: string}} Draft */

/**
 * A text area converts CRLF to LF.
 * @param {Api["Config"]} base
 * @returns {Draft}
 */
export const newDraft = (base) => ({ base, text: base.source.replaceAll("\r\n", "\n") });

/** @param {Draft} draft */
export const isEdited = ({ base, text }) => text !== newDraft(base).text;

/** @returns {Draft | null} */
export const storedDraft = () => JSON.parse(sessionStorage.getItem(draftKey()) ?? "null");

/**
 * Returns false if the draft exceeds the browser's storage quota.
 * @param {Draft} draft
 */
export function storeDraft(draft) {
  sessionStorage.removeItem(draftKey());
  try {
    if (isEdited(draft)) sessionStorage.setItem(draftKey(), JSON.stringify(draft));
    return true;
  } catch {
    return false;
  }
}
