// Arithmetic on addresses and prefixes. Validating them is left to the member.

/** @param {string} text an address or a prefix, which may be incomplete */
export const isIpv6 = (text) => text.includes(":");

/** @param {number} value */
export const ipv4Text = (value) => [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join(".");

/**
 * Returns the first address and the size of an IPv4 prefix, or null for any other text.
 * @param {string} text
 */
export function parseIpv4Prefix(text) {
  if (!/^(\d+\.){3}\d+\/\d+$/.test(text)) return null;
  const numbers = text.split(/[./]/).map(Number);
  const [octets, length] = [numbers.slice(0, 4), numbers[4]];
  if (length > 32 || octets.some((octet) => octet > 255)) return null;
  const address = octets.reduce((sum, octet) => sum * 256 + octet);
  const size = 2 ** (32 - length);
  return { first: address - (address % size), size };
}

/**
 * Returns a valid address of either family as binary digits.
 * @param {string} address
 */
function bitsOf(address) {
  if (!isIpv6(address))
    return address.replace(/(\d+)\.?/g, (_, octet) => Number(octet).toString(2).padStart(8, "0"));
  const [head, tail = []] = address.split("::").map((part) => part.split(":").filter(Boolean));
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => "0");
  const bits = [...head, ...zeros, ...tail].map((group) =>
    parseInt(group, 16).toString(2).padStart(16, "0"),
  );
  return bits.join("");
}

/**
 * @param {string} prefix
 * @param {string} address of the same family
 */
export function contains(prefix, address) {
  const [first, length] = prefix.split("/");
  return bitsOf(address).startsWith(bitsOf(first).slice(0, Number(length)));
}

/**
 * Whether an IPv6 address is the first one in a prefix of this length.
 * @param {string} address
 * @param {number} length
 */
export function startsIpv6Prefix(address, length) {
  return !bitsOf(address).includes("1", length);
}
