import { openDialog } from "../components/dialog.js";
import { LOGO_URL, icon } from "../components/icon.js";
import { facts } from "../components/layout.js";
import { link, mono, spoken } from "../components/text.js";
import { h } from "../lib/dom.js";
import { currentLocation, href } from "../lib/location.js";
import { status } from "../lib/status.js";
import { ROUTES } from "./routes.js";

/** @typedef {[screen: string, text: string, icon: import("../components/icon.js").IconName]} Entry */

/** @type {Entry[]} */
const MAIN = [
  ["dashboard", "Dashboard", "dashboard"],
  ["leases", "Leases", "leases"],
  ["subnets", "Subnets", "subnets"],
  ["reservations", "Reservations", "reservations"],
  ["lease-history", "Lease history", "history"],
];

/** @type {Entry[]} */
const SYSTEM = [
  ["cluster", "Cluster", "cluster"],
  ["relays", "Relay agents", "relays"],
  ["events", "Events", "events"],
  ["configuration", "Configuration", "configuration"],
  ["access", "Access", "access"],
];

function alertCount() {
  const alerts = status.data?.verdict.items.filter(({ severity }) => severity !== "notice") ?? [];
  if (!alerts.length) return null;
  const tone = alerts.some(({ severity }) => severity === "critical") ? "critical" : "warning";
  return h("span", { class: `count ${tone}` }, spoken("Alerts: "), alerts.length);
}

/** @param {Entry} entry */
function navigationLink([screen, text, iconName]) {
  const isCurrent = ROUTES.get(currentLocation().screen)?.section === screen;
  return h(
    "a",
    { href: href(screen), "aria-current": isCurrent && "page" },
    icon(iconName),
    text,
    screen === "dashboard" && alertCount(),
  );
}

function showDocumentation() {
  const content = facts([
    ["Manual", [mono("/usr/share/doc/leasehold"), " on each member"]],
    ["Commands", mono("leasehold --help")],
    ["API", link("openapi.json", "OpenAPI description")],
    ["Search", "Press Ctrl+K on any screen"],
  ]);
  openDialog({ title: "Documentation", content });
}

export const brand = () => [
  h("img", { src: LOGO_URL, alt: "", width: 28, height: 28 }),
  "Leasehold",
];

/**
 * @param {boolean} isOpen whether the menu is unfolded on a phone
 * @param {() => void} toggle
 */
export function sidebar(isOpen, toggle) {
  const cluster = status.data?.cluster;
  const release = cluster?.members.find(({ id }) => id === cluster.member)?.release;
  return [
    h("a", { class: "brand", href: href("dashboard") }, brand()),
    h(
      "button",
      { class: "icon-button menu-button", "aria-expanded": String(isOpen), onclick: toggle },
      spoken("Menu"),
      alertCount(),
      icon(isOpen ? "close" : "menu"),
    ),
    h(
      "nav",
      { "aria-label": "Main" },
      MAIN.map(navigationLink),
      h("p", {}, "System"),
      SYSTEM.map(navigationLink),
    ),
    h(
      "p",
      { class: "about" },
      h("button", { onclick: showDocumentation }, "Documentation"),
      release && ` · v${release}`,
    ),
  ];
}
