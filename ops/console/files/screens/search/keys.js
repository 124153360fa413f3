// Turns typed text into the exact keys under which the API may know it.

import { ipv4Text, parseIpv4Prefix } from "../../lib/addresses.js";

/** @typedef {NonNullable<import("../../../types/openapi.js").paths["/v1/leases"]["get"]["parameters"]["query"]>} Query4 */
/** @typedef {NonNullable<import("../../../types/openapi.js").paths["/v1/leases6"]["get"]["parameters"]["query"]>} Query6 */
/** @typedef {Pick<Query4 & Query6, "ip" | "vpn" | "mac" | "client_id" | "duid" | "hostname" | "circuit_id" | "remote_id" | "subscriber_id">} Key */

const MAC_OCTETS = 6;
const DUID_OCTETS = { min: 3, max: 130 };

/**
 * Returns the address or prefix in canonical form, or null if the text is neither.
 * @param {string} text
 */
export function addressOf(text) {
  const [, address, length = ""] = /^([0-9a-f:.]+)(\/\d{1,3})?$/i.exec(text) ?? [];
  const ipv4 = parseIpv4Prefix(`${address}${length || "/32"}`);
  if (ipv4) return ipv4Text(ipv4.first) + length;
  // Eight pairs of digits are valid IPv6, but are far more likely to be an identifier.
  if (/^(\w\w:){7}\w\w$/.test(text)) return null;
  const url = `ws://[${address}]`;
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) + length : null;
}

/**
 * @param {string} text
 * @returns {Key[]}
 */
function hexadecimalKeys(text) {
  const digits = text.replace(/[\s:.-]/g, "").replace(/^0x/i, "");
  if (!/^([0-9a-f]{2}){1,255}$/i.test(digits)) return [];
  const octets = digits.length / 2;
  // Many modems send their MAC address as a binary remote ID.
  const relayKeys = [{ remote_id: `0x${digits}` }, { circuit_id: `0x${digits}` }];
  if (octets === MAC_OCTETS) return [{ mac: digits.replace(/..(?=.)/g, "$&:") }, ...relayKeys];
  const mayBeDuid = octets >= DUID_OCTETS.min && octets <= DUID_OCTETS.max;
  return [{ client_id: digits }, ...(mayBeDuid ? [{ duid: digits }] : []), ...relayKeys];
}

/**
 * @param {string} text
 * @returns {Key[]}
 */
export function identifierKeys(text) {
  // The API rejects "0x" unless whole octets follow.
  const isMalformed = text.startsWith("0x") && !/^0x([0-9a-f]{2})+$/i.test(text);
  const literal = [{ remote_id: text }, { circuit_id: text }, { subscriber_id: text }];
  return [...hexadecimalKeys(text), ...(isMalformed ? [] : literal)];
}

/**
 * Sends a request for each key, in each address family that has such keys.
 * @template Result4, Result6
 * @param {Key[]} keys
 * @param {(key: Key) => Promise<Result4>} load4
 * @param {(key: Key) => Promise<Result6>} load6
 */
export const inBothFamilies = (keys, load4, load6) =>
  Promise.all([
    ...keys.filter(({ duid, ip }) => !duid && !ip?.includes(":")).map(load4),
    ...keys.filter(({ client_id, ip }) => !client_id && (!ip || ip.includes(":"))).map(load6),
  ]);
