// The screens, and the URLs of earlier releases that redirect to them.

import { href } from "../lib/location.js";

/**
 * @typedef {object} Route
 * @property {string} section the navigation entry that is highlighted
 * @property {() => Promise<{default: (view: View) => void}>} load
 */

/** @type {Map<string, Route>} */
export const ROUTES = new Map(
  Object.entries({
    dashboard: { section: "dashboard", load: () => import("../screens/dashboard/page.js") },
    search: { section: "", load: () => import("../screens/search/page.js") },
    leases: { section: "leases", load: () => import("../screens/leases/list.js") },
    lease: { section: "leases", load: () => import("../screens/leases/detail.js") },
    unserved: { section: "leases", load: () => import("../screens/leases/unserved.js") },
    subnets: { section: "subnets", load: () => import("../screens/subnets/list.js") },
    subnet: { section: "subnets", load: () => import("../screens/subnets/detail.js") },
    "edit-subnet": { section: "subnets", load: () => import("../screens/subnets/edit.js") },
    reservations: {
      section: "reservations",
      load: () => import("../screens/reservations/list.js"),
    },
    reservation: { section: "reservations", load: () => import("../screens/reservations/edit.js") },
    import: { section: "reservations", load: () => import("../screens/reservations/import.js") },
    "lease-history": { section: "lease-history", load: () => import("../screens/history/page.js") },
    cluster: { section: "cluster", load: () => import("../screens/cluster/page.js") },
    replace: { section: "cluster", load: () => import("../screens/cluster/replace.js") },
    relays: { section: "relays", load: () => import("../screens/relays/page.js") },
    events: { section: "events", load: () => import("../screens/events/page.js") },
    configuration: {
      section: "configuration",
      load: () => import("../screens/configuration/page.js"),
    },
    access: { section: "access", load: () => import("../screens/access/page.js") },
  }),
);

/** @type {Record<string, (params: Record<string, string>) => string>} */
const REDIRECTS = {
  "": () => href("dashboard"),
  now: () => href("dashboard"),
  first: () => href("edit-subnet"),
  find: (params) => href(params.at ? "lease-history" : "search", params),
  lease: ({ ip, vpn, at }) => at && href("lease-history", { q: ip, vpn, at }),
  lease6: (params) => REDIRECTS.lease(params) || href("lease", params),
  leases: ({ kind, ...params }) =>
    kind === "all" ? href("leases", { ...params, state: kind }) : "",
  leases6: (params) =>
    href("leases", {
      kind: "ipv6",
      search: params["leases6.search"],
      state: params["leases6.kind"],
    }),
  pools: (params) => href("subnets", params),
  subnets6: (params) => href("subnets", { ...params, kind: "subnet6" }),
  subnet6: (params) => href(params.prefix ? "subnet" : "edit-subnet", params),
  "prefix-pool": ({ name }) =>
    name ? href("subnet", { pool: name }) : href("edit-subnet", { kind: "prefix_pool" }),
  "add-subnet": (params) => href("edit-subnet", params),
  hosts: (params) => href("reservations", params),
  host: ({ address, address6, prefix, ...params }) =>
    href("reservation", { ...params, ip: address ?? address6 ?? prefix }),
  device: ({ host }) => href("reservation", { name: host }),
  network: (params) => href("configuration", { ...params, tab: "editor" }),
  history: (params) => href("configuration", { ...params, tab: "revisions" }),
};

/** @param {{screen: string, params: URLSearchParams}} location */
export const redirectOf = ({ screen, params }) =>
  Object.hasOwn(REDIRECTS, screen) ? REDIRECTS[screen](Object.fromEntries(params)) : null;
