// IPv4 leases, IPv6 leases and delegated prefixes in one list.

import { card } from "../../components/layout.js";
import { mono } from "../../components/text.js";
import { leasesHeader } from "./header.js";
import { leaseList } from "./table.js";

/** @param {View} view */
export default function leasesScreen(view) {
  const subnet = view.params.get("subnet") || null;
  const vpn = view.params.get("vpn");
  const list = leaseList(view, { subnet, vpn });
  const scope = () => [subnet && ["In ", mono(subnet), vpn && ", "], vpn && `VPN ${vpn}`];
  view.show(() => [leasesHeader("leases", (subnet || vpn) && scope()), card({}, list.render())]);
}
