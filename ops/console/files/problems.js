/* The problems of `/v1/problems`, with their deadlines in words and the buttons that belong to them. */

import { path } from "./api.js";
import { day, duration, now, sentence, time } from "./words.js";

const DAY = 86_400;
const BY = { critical: "Now", warning: "Today", notice: "This week" };
const PARTNER_DOWN = { deed: "partner-down", text: "The others are switched off…", role: "admin" };
const RESUME = { deed: "resume", text: "End the wait…", role: "admin" };
const addAddresses = ({ subnet, vpn, family }) => [{ href: family === "ipv6" ? "#subnets6" : `#${path("subnet", { prefix: subnet, vpn })}`, text: "Add addresses", role: "network" }];
const UNSERVED = { href: "#unserved", text: "Show the clients" };

/** The buttons of each kind of problem. */
const ACTIONS = {
  no_cluster: ({ advice }) => advice.includes("[bootstrap]") ? [] : [{ deed: "found", text: "Found a cluster", role: "admin" }],
  isolated: ({ advice }) => advice.includes("partner-down") ? [PARTNER_DOWN] : [],
  silent: ({ advice }) => advice.includes("partner-down") ? [PARTNER_DOWN] : [],
  no_contact: ({ member }) => [
    { href: `#replace?member=${member}`, text: "It will not come back: replace it", role: "admin" },
    { href: "#cluster", text: "What happened" },
  ],
  drained: ({ member }) => [{ deed: "undrain", member, text: "Bring it back", role: "operate" }],
  unseen_leases: () => [RESUME],
  wait: () => [RESUME],
  pool_full: addAddresses,
  pool_filling: addAddresses,
  default_limit: () => [UNSERVED],
  unserved: ({ reason }) => ["send_failed", "relay_not_covered"].includes(reason) ? [] : [UNSERVED],
};

/** Returns the problems of a verdict as `problemList` shows them.
 * @param {{items: Array<{kind: string, severity: string, title: string, detail: string, advice: string, deadline: ?number, until: ?number}>}} verdict */
export const problemsOf = verdict => verdict.items.map(problem => ({
  isUrgent: problem.severity === "critical",
  by: problem.deadline ? before(problem.deadline) : BY[problem.severity] ?? "Today",
  title: problem.title,
  text: [problem.until ? `${problem.detail} This ends by itself at ${time(problem.until)}.` : problem.detail],
  todo: problem.advice,
  actions: ACTIONS[problem.kind]?.(problem) ?? [],
}));

/** @param {number} deadline in seconds since 1970 */
const before = deadline => deadline - now() < DAY ? `Within ${duration(deadline - now())}` : `Before ${day(deadline)}`;

/** How a pool is called: the name of its subnet, its network, or its prefix. */
export const poolName = pool => pool.name ?? (pool.network ? sentence(pool.network) : pool.subnet);
