import { link, mono, vpnTag } from "../../components/text.js";
import { leaseHref } from "../../lib/location.js";

/**
 * @param {string} address an address or a delegated prefix
 * @param {string | null} [vpn]
 */
export const addressLink = (address, vpn) => [
  link(leaseHref(address, vpn), mono(address)),
  " ",
  vpnTag(vpn),
];
