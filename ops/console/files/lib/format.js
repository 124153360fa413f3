// Numbers and words. `Intl` is avoided because loading its locale data delays the first screen.

/** Stands for a value that is absent or unknown. */
export const NONE = "–";

/** @param {number} value */
export const number = (value) => String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ",");

/**
 * Like `number`, but small values keep two significant digits.
 * @param {number} value
 */
export const decimal = (value) =>
  Math.abs(value) >= 10 ? number(value) : String(Number(value.toPrecision(2)));

/**
 * Returns "84 /s", or "12 /min" if there is less than one per second.
 * @param {number} perSecond
 */
export function rate(perSecond) {
  if (perSecond >= 1) return `${decimal(perSecond)} /s`;
  const perMinute = perSecond * 60;
  return `${perMinute > 0 && perMinute < 0.5 ? "< 1" : number(perMinute)} /min`;
}

/**
 * Rounds down, so that only a full pool shows 100%.
 * @param {number} part
 * @param {number} whole
 */
export const percent = (part, whole) => (whole ? Math.floor((part * 100) / whole) : 0);

/**
 * `count(2, "client")` is "2 clients".
 * @param {number} value
 * @param {string} noun
 */
export const count = (value, noun, plural = `${noun}s`) =>
  `${number(value)} ${value === 1 ? noun : plural}`;

/** @param {string} text */
export const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * Returns "a, b and c".
 * @param {string[]} names
 */
export const joinNames = (names) =>
  names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));
