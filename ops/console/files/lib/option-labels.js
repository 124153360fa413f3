// Readable labels for the names that DHCP options have in network.toml.

import { capitalize } from "./format.js";

/** The common options whose names differ from the usual term. */
const LABELS = new Map([
  ["routers", "Default gateway"],
  ["domain-name-servers", "DNS servers"],
  ["name-servers", "IEN 116 name servers"],
  ["time-servers", "Time servers (RFC 868)"],
  ["domain-search", "Domain search list"],
  ["domain-list", "Domain search list"],
  ["host-name", "Hostname option"],
  ["bootfile-name", "Boot file name"],
  ["bootfile-url", "Boot file URL"],
  ["bootfile-param", "Boot file parameters"],
  ["netbios-name-servers", "WINS servers"],
  ["captive-portal", "Captive portal URL"],
  ["vendor-opts", "Vendor-specific information"],
  ["sip-server-a", "SIP server addresses"],
  ["sip-server-d", "SIP server domain names"],
  ["new-posix-timezone", "POSIX timezone"],
  ["new-tzdb-timezone", "TZDB timezone"],
  ["s46-cont-mape", "MAP-E container"],
  ["s46-cont-mapt", "MAP-T container"],
  ["s46-cont-lw", "Lightweight 4over6 container"],
  ["sol-max-rt", "Maximum Solicit timeout"],
  ["inf-max-rt", "Maximum Information-request timeout"],
]);

const ACRONYMS = new Map(
  `AC AFTR ANDSF ARP BCMCS CAPWAP DHCP DNR DNS ERP FQDN ID IP IPv6 IRC LDAP LPR MTU MUD NDS NetBIOS
   NIS NNTP NTP PANA PCP POP3 POSIX PXELINUX RDNSS SIP SLP SMTP SNTP SZTP TCP TFTP TTL TZDB UA URL
   VI WPAD WWW`
    .split(/\s+/)
    .map((word) => [word.toLowerCase(), word]),
);

/**
 * Returns "Default gateway" for "routers", and "NTP servers" for "ntp-servers".
 * @param {string} name
 */
export function optionLabel(name) {
  const words = name.split("-").map((word) => ACRONYMS.get(word) ?? word);
  return LABELS.get(name) ?? capitalize(words.join(" "));
}
