import { ipv4Text, isIpv6, parseIpv4Prefix } from "../../lib/addresses.js";

/**
 * The usual pool and router of a new subnet.
 * @param {string} prefix
 * @returns {Pick<Api["SubnetEntry"], "pools" | "options">}
 */
export function suggestSettings(prefix) {
  if (isIpv6(prefix)) return prefix.endsWith("/64") ? { pools: [prefix] } : {};
  const { first = 0, size = 0 } = parseIpv4Prefix(prefix) ?? {};
  if (size < 4) return {};
  // Larger subnets leave room for statically configured devices.
  const start = first + (size > 32 ? 10 : 2);
  return {
    pools: [`${ipv4Text(start)}-${ipv4Text(first + size - 2)}`],
    options: { routers: [ipv4Text(first + 1)] },
  };
}
