/* IPv4 addresses as numbers, and the form of IPv6 addresses. */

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

/** Returns an IPv6 address or prefix in canonical form, or null if the text is none. Eight pairs of digits are an identifier.
 * @param {string} text */
export function ipv6Of(text) {
  const [, address, length = ""] = /^([0-9a-f:.]+)(\/\d{1,3})?$/i.exec(text) ?? [], url = `ws://[${address}]`;
  return URL.canParse(url) && !/^(\w\w:){7}\w\w$/.test(text) ? new URL(url).hostname.slice(1, -1) + length : null;
}

/** Returns the 128 bits of an IPv6 address, or those of a prefix, as zeros and ones.
 * @param {string} text in canonical form */
function bits6(text) {
  const [address, length = 128] = text.split("/"), [head, tail = []] = address.split("::").map(part => part.split(":").filter(Boolean));
  return [...head, ...Array(8 - head.length - tail.length).fill("0"), ...tail].map(group => parseInt(group, 16).toString(2).padStart(16, "0")).join("").slice(0, Number(length));
}

/** True if an IPv6 address or prefix lies in `prefix`.
 * @type {(prefix: string, inner: string) => boolean} */
export const contains6 = (prefix, inner) => bits6(inner).startsWith(bits6(prefix));
