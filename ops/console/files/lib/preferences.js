// Settings that this browser remembers.

const DEFAULTS = { theme: "light dark", zone: "local" };

/** @param {keyof typeof DEFAULTS} name */
export const preference = (name) => localStorage.getItem(name) ?? DEFAULTS[name];

/**
 * @param {keyof typeof DEFAULTS} name
 * @param {string} value
 */
export function setPreference(name, value) {
  localStorage.setItem(name, value);
  dispatchEvent(new Event("preferences-changed"));
}
