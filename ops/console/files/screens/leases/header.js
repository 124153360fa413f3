import { pageHeader, tabs } from "../../components/layout.js";
import { href } from "../../lib/location.js";

const TABS = { leases: "All leases", unserved: "Unserved clients" };

/**
 * @param {keyof typeof TABS} current
 * @param {Child} [subtitle]
 */
export function leasesHeader(current, subtitle) {
  const items = Object.entries(TABS).map(([screen, text]) => ({
    text,
    href: href(screen),
    isCurrent: screen === current,
  }));
  return [pageHeader("Leases", { subtitle }), tabs("Lease views", items)];
}
