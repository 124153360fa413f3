/* The DHCPv6 options that forms offer. tests/console/dual_stack.py compares them with those of the server. */

/** The JSON type of an item, whether the value is a list, an example, and the codes by name.
 * @type {Array<[string, boolean, string, Record<string, number>]>} */
const FORMATS = [
  ["string", true, "first text, second text", { "user-class": 15, "bootfile-param": 60 }],
  ["string", false, "01:02:ff", { "vendor-class": 16, "nii": 62, "v6-dnr": 144 }],
  ["object", false, '{"4491": {"33": "gold.cm"}}', { "vendor-opts": 17 }],
  ["string", true, "example.net", { "sip-server-d": 21, "domain-list": 24, "bcmcs-server-d": 33, "sip-ua-cs-list": 58 }],
  ["string", true, "2001:db8::53", { "sip-server-a": 22, "dns-servers": 23, "nis-servers": 27, "nisp-servers": 28, "sntp-servers": 31, "bcmcs-server-a": 34, "pana-agent": 40, "capwap-ac-v6": 52, "v6-pcp-server": 86, "dhcp4-o-dhcp6-server": 88, "ipv6-address-andsf": 143 }],
  ["string", false, "example.net", { "nis-domain-name": 29, "nisp-domain-name": 30, "v6-lost": 51, "v6-access-domain": 57, "aftr-name": 64, "erp-local-domain-name": 65 }],
  ["number", false, "3600", { "information-refresh-time": 32, "sol-max-rt": 82, "inf-max-rt": 83 }],
  ["string", true, "client DE, 3 Munich", { "geoconf-civic": 36 }],
  ["string", false, "text", { "new-posix-timezone": 41, "new-tzdb-timezone": 42, "captive-portal": 103, "mud-url-v6": 112 }],
  ["string", true, "2001:db8::123, ntp.example.net", { "ntp-server": 56 }],
  ["string", false, "tftp://[2001:db8::69]/boot.efi", { "bootfile-url": 59 }],
  ["number", true, "64, 94", { "client-arch-type": 61, "s46-priority": 111 }],
  ["string", true, "rule 2001:db8::/40 192.0.2.0/24 16, br 2001:db8:ff::1", { "s46-cont-mape": 94 }],
  ["string", true, "rule 2001:db8::/40 192.0.2.0/24 16, dmr 2001:db8:64::/64", { "s46-cont-mapt": 95 }],
  ["string", true, "br 2001:db8:ff::1", { "s46-cont-lw": 96 }],
  ["string", true, "text", { "v6-sztp-redirect": 136 }],
];

/** In the form of `/v1/option-names`. */
export const OPTIONS6 = FORMATS.flatMap(([item_type, is_list, example, codes]) => Object.entries(codes).map(([name, code]) => ({ name, code, item_type, is_list, example })))
  .sort((one, other) => one.name < other.name ? -1 : 1);
