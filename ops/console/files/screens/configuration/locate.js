// Finds the line of network.toml that a link to the editor refers to.

import { contains, isIpv6 } from "../../lib/addresses.js";

const SECTION = /^\s*\[\[\s*(subnet6?|prefix_pool)\s*\]\]/;
const SETTING = /\b(prefix|address|vpn)\s*=\s*["']([^"']*)/g;

/** @typedef {{key: string, value: string, line: number}} Setting */

/**
 * Compares addresses or prefixes. An IPv6 address has many spellings.
 * @param {string} one
 * @param {string} other
 */
function isSame(one, other) {
  if (!isIpv6(one) || !isIpv6(other)) return one === other;
  const [[first, length], [second, otherLength]] = [one.split("/"), other.split("/")];
  return length === otherLength && contains(`${first}/128`, second);
}

/**
 * Groups the settings that identify something by their subnet or prefix pool.
 * @param {string[]} lines
 */
function sectionsOf(lines) {
  /** @type {Setting[][]} */
  const sections = [[]];
  lines.forEach((text, index) => {
    if (SECTION.test(text)) sections.push([]);
    if (text.trimStart().startsWith("#")) return;
    for (const [, key, value] of text.matchAll(SETTING))
      sections.at(-1)?.push({ key, value, line: index + 1 });
  });
  return sections;
}

/**
 * @param {Setting[]} section
 * @param {string[]} keys
 * @param {string} wanted
 */
const lineWith = (section, keys, wanted) =>
  section.find(({ key, value }) => keys.includes(key) && isSame(value, wanted))?.line;

/**
 * Returns the line of a reserved address or prefix, or else that of its subnet, starting at 1.
 * @param {string[]} lines
 * @param {{prefix: string, vpn?: string | null, reserved?: string | null}} target
 */
export function locate(lines, { prefix, vpn, reserved }) {
  const candidates = sectionsOf(lines).filter((section) => lineWith(section, ["prefix"], prefix));
  /** @param {Setting[]} section */
  const isInVpn = (section) =>
    (section.find(({ key }) => key === "vpn")?.value ?? "") === (vpn ?? "");
  const section = candidates.find(isInVpn) ?? candidates.at(0) ?? [];
  const own = reserved ? lineWith(section, ["address", "prefix"], reserved) : undefined;
  return own ?? lineWith(section, ["prefix"], prefix) ?? 1;
}
