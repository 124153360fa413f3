// Compares and merges versions of a configuration object. Each key of a table, such as `options`,
// is a separate setting, named like "options.routers".

/** @typedef {Record<string, unknown>} Settings */
/** @typedef {{key: string, before: unknown, after: unknown}} SettingChange */

const TABLES = ["options", "options6", "lease", "lease6", "boot"];

/** @param {Settings} entry */
export function settingsOf(entry) {
  /** @type {Map<string, unknown>} */
  const settings = new Map();
  for (const [name, value] of Object.entries(entry)) {
    if (TABLES.includes(name)) {
      for (const [key, item] of Object.entries(value ?? {})) settings.set(`${name}.${key}`, item);
    } else if (name !== "version") {
      settings.set(name, value);
    }
  }
  return settings;
}

/**
 * @template {Settings} Entry
 * @param {Entry} entry
 * @param {string} key
 * @param {unknown} value undefined removes the setting
 * @returns {Entry}
 */
export function withSetting(entry, key, value) {
  const [table, inner] = key.split(/\.(.*)/);
  if (!inner) return { ...entry, [key]: value };
  return { ...entry, [table]: { ...(entry[table] ?? {}), [inner]: value } };
}

/**
 * @param {Settings} base
 * @param {Settings} entry
 * @returns {SettingChange[]}
 */
export function changesOf(base, entry) {
  const [old, edited] = [settingsOf(base), settingsOf(entry)];
  return [...new Set([...old.keys(), ...edited.keys()])]
    .map((key) => ({ key, before: old.get(key), after: edited.get(key) }))
    .filter(({ before, after }) => JSON.stringify(before) !== JSON.stringify(after));
}

/**
 * Applies the changes between `base` and `mine` to `theirs`.
 * @template {Settings} Entry
 * @param {Entry} base
 * @param {Entry} mine
 * @param {Entry} theirs
 */
export const merge = (base, mine, theirs) =>
  changesOf(base, mine).reduce((entry, { key, after }) => withSetting(entry, key, after), theirs);
