// The effect of a configuration change on clients, as reported by a dry run.

import { h } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { duration } from "../lib/time.js";
import { checkbox } from "./form.js";
import { notice, stack } from "./layout.js";
import { mono, rich } from "./text.js";

/** @typedef {(Api["ConfigOutcome"] | Api["NetworkOutcome"]) & {mayChangeRules?: boolean}} Outcome */

const POOLS_SHOWN = 10;
const RULES_CAVEAT =
  "Class and access rules are not evaluated. Changing them can also deny clients an address.";

/**
 * Marks a change that can affect more than the pools and reservations that a dry run evaluates.
 * @param {Outcome} outcome
 * @returns {Outcome}
 */
export const withRulesCaveat = (outcome) => ({ ...outcome, mayChangeRules: true });

/**
 * The number of leases that a change ends. Pass it as `max_leases_ended` when applying the change.
 * @param {Api["ConfigEffect"] | Api["PoolEffect"]} effect
 */
export const leasesLost = (effect) => effect.leases_ended + effect.leases_not_renewed;

/**
 * The statement that the user must confirm if clients lose their addresses.
 * @param {Outcome} outcome
 */
export function lossStatement({ effect }) {
  const lost = leasesLost(effect);
  return lost > 0 ? `I understand that ${count(lost, "lease")} will end` : undefined;
}

/**
 * A required checkbox with that statement. It is cleared whenever the number changes.
 * @param {Outcome} outcome
 */
export function lossCheckbox(outcome) {
  const statement = lossStatement(outcome);
  const value = leasesLost(outcome.effect);
  return (
    statement &&
    checkbox(statement, { name: "acknowledged", value, required: true, "data-key": value })
  );
}

/**
 * The number of lost leases that the user accepted with `lossCheckbox`.
 * @param {FormData} data
 */
export const acceptedLoss = (data) => Number(data.get("acknowledged"));

/** @param {Api["ConfigEffect"]} effect */
function affectedPools({ pools, pools6 = [] }) {
  const all = [...pools, ...pools6].sort((a, b) => leasesLost(b) - leasesLost(a));
  const items = all.slice(0, POOLS_SHOWN).map((effect) => {
    const { subnet, vpn, pool } = effect;
    const place = [mono(subnet), vpn && ` in VPN ${vpn}`, ", ", mono(pool) ?? "reservations"];
    return h("li", {}, place, `: ${count(leasesLost(effect), "lease")}`);
  });
  const rest = all.length - items.length;
  return h("ul", {}, items, rest > 0 && h("li", {}, count(rest, "more pool")));
}

/** @param {Outcome} outcome */
function clientEffect({ effect, mayChangeRules }) {
  const { leases_not_renewed: displaced, addresses_freed: freed } = effect;
  const lost = leasesLost(effect);
  const gain =
    freed > 0 && h("p", {}, `${count(freed, "more address", "more addresses")} will be available.`);
  const caveat = mayChangeRules && h("p", {}, RULES_CAVEAT);
  if (lost === 0 && caveat)
    return notice(
      "info",
      h("strong", {}, "No pool or reservation change ends a lease."),
      caveat,
      gain,
    );
  if (lost === 0) return notice("good", h("strong", {}, "No client loses its address."), gain);
  return notice(
    "critical",
    h("strong", {}, count(lost, "client loses its address.", "clients lose their addresses.")),
    h("p", {}, "At its next renewal, each client gets another address if one is free."),
    displaced > 0 &&
      h("p", {}, `${count(displaced, "address", "addresses")} will be reserved for other clients.`),
    affectedPools(effect),
    caveat,
    gain,
  );
}

/** @param {Outcome} outcome */
export function changePreview(outcome) {
  const warnings = [...(outcome.warnings ?? [])];
  if (outcome.effect.vendor_options) warnings.push(outcome.effect.vendor_options);
  const wait = outcome.effect.prefixes_wait_seconds;
  if (wait)
    warnings.push(`New prefixes that overlap active leases are held for up to ${duration(wait)}.`);
  const notices = warnings.map((text) =>
    notice("warning", h("strong", {}, "Warning: "), rich(text)),
  );
  return stack(clientEffect(outcome), notices);
}
