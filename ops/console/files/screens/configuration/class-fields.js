// The settings of a class that the form shows.

/** @import { Family } from "../../components/option-editor.js" */

/** @type {Record<string, string>} */
export const FAMILIES = { ipv4: "IPv4", ipv6: "IPv6", all: "IPv4 and IPv6" };

/** @type {Record<Family, Array<[key: `${keyof Api["ClassEntry"]}.${string}`, label: string]>>} */
export const OVERRIDES = {
  ipv4: [
    ["lease.default", "Lease time"],
    ["lease.min", "Minimum lease time"],
    ["lease.max", "Maximum lease time"],
    ["boot.next_server", "Boot server"],
    ["boot.file", "Boot file"],
  ],
  ipv6: [
    ["lease6.preferred", "Preferred lifetime"],
    ["lease6.valid", "Valid lifetime"],
  ],
};

/** @type {Record<Family, Array<[key: keyof Api["ClassEntry"], label: string]>>} */
export const LIMITS = {
  ipv4: [
    ["addresses", "Total IPv4 addresses"],
    ["addresses_per_remote_id", "Addresses per remote ID"],
    ["addresses_per_circuit_id", "Addresses per circuit ID"],
  ],
  ipv6: [
    ["addresses6", "Total IPv6 addresses"],
    ["prefixes", "Total prefixes"],
    ["addresses_per_line", "Addresses per line"],
    ["prefixes_per_line", "Prefixes per line"],
  ],
};
