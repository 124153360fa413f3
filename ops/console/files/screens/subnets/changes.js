// Compares and merges versions of a subnet's settings.

/** @import { Entry } from "./requests.js" */
/** @typedef {Record<string, unknown>} Settings */

/**
 * @param {Settings} before
 * @param {Settings} after
 */
const changedKeys = (before, after) =>
  Object.keys({ ...before, ...after }).filter(
    (key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]),
  );

/**
 * Makes each option and each lease time a separate setting.
 * @param {Entry} entry
 * @returns {Settings}
 */
function flatten({ options = {}, lease = {}, ...rest }) {
  const nested = Object.entries({ options, lease }).flatMap(([table, values]) =>
    Object.entries(values).map(([key, value]) => [`${table}.${key}`, value]),
  );
  return { ...rest, ...Object.fromEntries(nested), version: undefined };
}

/**
 * @param {Entry} base
 * @param {Entry} entry
 */
export function changesOf(base, entry) {
  const [before, after] = [flatten(base), flatten(entry)];
  return changedKeys(before, after).map((key) => ({ key, before: before[key], after: after[key] }));
}

/**
 * @param {Settings} [before]
 * @param {Settings} [after]
 */
const edits = (before = {}, after = {}) =>
  Object.fromEntries(changedKeys(before, after).map((key) => [key, after[key]]));

/**
 * Applies the changes between `base` and `mine` to `theirs`.
 * @param {Entry} base
 * @param {Entry} mine
 * @param {Entry} theirs
 * @returns {Entry}
 */
export const merge = (base, mine, theirs) => ({
  ...theirs,
  ...edits(base, mine),
  options: { ...theirs.options, ...edits(base.options, mine.options) },
  lease: { ...theirs.lease, ...edits(base.lease, mine.lease) },
});
