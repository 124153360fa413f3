/* IPv4 addresses as numbers. */

/** @type {(text: string) => number} */
export const toNumber = text => text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);

/** @type {(address: number) => string} */
export const toText = address => [24, 16, 8, 0].map(shift => address >>> shift & 255).join(".");

/** Returns the first address and the size of a prefix, or null if the text is none.
 * @param {string} text */
export function prefixOf(text) {
  const [, address, length] = /^(\d{1,3}(?:\.\d{1,3}){3})\/(\d\d?)$/.exec(text) ?? [];
  if (!address || Number(length) > 32 || address.split(".").some(part => Number(part) > 255)) return null;
  const size = 2 ** (32 - Number(length)), first = Math.floor(toNumber(address) / size) * size;
  return { first, size, text: `${toText(first)}/${length}` };
}
