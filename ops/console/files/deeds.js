/* Changes of the members, with the questions that come before them. */

import { Refusal, call, get, may, mayEverywhere, path } from "./api.js";
import { ask, done, h, rich } from "./dom.js";
import { count, duration, list, number, sentence, time } from "./words.js";

const OCCUPIED_NAMED = 3;

/** Runs a change, and shows why it was refused if it was. */
export async function attempt(deed, ...success) {
  try {
    const answer = await deed();
    if (success.length) done(...success, occupiedText(answer));
    dispatchEvent(new Event("changed"));
    return answer;
  } catch (error) {
    done(h("b", { class: "bad" }, "Not done. "), rich(error.message));
    if (!(error instanceof Refusal)) throw error;
    return null;
  }
}

/** Opens a screen, and says there what was done.
 * @param {string} screen
 * @param {...any} message */
export function goTo(screen, ...message) {
  addEventListener("hashchange", () => done(...message), { once: true });
  location.hash = screen;
}

/** Says what a change does to clients. */
export function effectText(effect) {
  const { leases_ended: ended, leases_not_renewed: refused, addresses_freed: freed } = effect;
  return [
    ended > 0 && h("p", {}, h("b", { class: "warn" }, `${count(ended, "client")} ${ended === 1 ? "loses its address" : "lose their addresses"}`), " at the next renewal, and get another one if one is free."),
    refused > 0 && h("p", {}, h("b", { class: "warn" }, `${count(refused, "client")} more`), " must move, because their addresses are reserved for others now."),
    [...effect.pools, ...effect.pools6 ?? []].slice(0, 10).map(pool => h("p", { class: "soft" }, `${pool.subnet}${pool.pool ? `, ${pool.pool}` : ""}: ${number(pool.leases_ended + pool.leases_not_renewed)}`)),
    effect.prefixes_wait_seconds > 0 && h("p", {}, `New prefixes that overlap running leases wait for up to ${duration(effect.prefixes_wait_seconds)}.`),
    freed > 0 && h("p", {}, `${number(freed)} more addresses are free for new clients.`),
    !ended && !refused && h("p", {}, "No client loses its address."),
  ];
}

/** Says which reserved addresses their hosts cannot get yet.
 * @param {?import("./types.js").Json} outcome of a change of hosts
 * @param {string[]} freed addresses and prefixes that were freed since */
export function occupiedText(outcome, freed = []) {
  const ipv6 = (outcome?.occupied6 ?? []).map(one => ({ ...one, address: one.prefix, mac: one.duid }));
  const occupied = [...outcome?.occupied ?? [], ...ipv6].filter(({ address }) => !freed.includes(address));
  const one = ({ host, address, mac, until }) => [h("br", {}), h("b", { class: "warn" }, `${host} has to wait: `), `${mac} may still use `, h("a", { href: `#${path("find", { q: address })}` }, address),
    until ? ` until ${time(until)}` : ", and its lease never expires", ". If that device is gone, open the address and free it."];
  const more = occupied.length - OCCUPIED_NAMED;
  return [occupied.slice(0, OCCUPIED_NAMED).map(one), more > 0 && [h("br", {}), `So it is with ${count(more, "more address", "more addresses")}.`]];
}

const post = (path, json = {}) => call("POST", path, { json });

/** Starts what a button of a problem names. */
const DEEDS = {
  "found": () => attempt(() => post("v1/cluster/init"), "This member is a cluster now. Next: say which addresses it may give out, and let the others join."),
  "partner-down": partnerDown,
  "resume": resume,
  "undrain": undrain,
};

export function problemList(problems) {
  return problems.length > 0 && h("div", {}, problems.map(problem =>
    h("article", { class: `problem${problem.isUrgent ? " red" : ""}`, "data-key": problem.title },
      h("p", { class: "by" }, h("b", {}, problem.by)),
      h("div", {}, h("h2", {}, rich(problem.title)), problem.text.map(text => h("p", {}, rich(text))),
        problem.todo && h("p", {}, h("b", {}, "What to do: "), rich(problem.todo)),
        h("p", { class: "row" }, (problem.actions ?? []).filter(action => !action.role || (action.deed ? mayEverywhere : may)(action.role)).map(action =>
          action.href ? h("a", { class: action.role && "button", href: action.href }, action.text)
            : h("button", { onclick: () => DEEDS[action.deed](action.member) }, action.text)))))));
}

export async function drain(member, cluster) {
  const others = cluster.members.filter(other => other.id !== member.id && other.role === "server" && other.contact);
  const isYes = await ask({
    question: `Take ${member.name} out of service?`,
    text: [
      h("p", {}, `Its clients${member.leader ? ", its free addresses and the leadership" : " and its free addresses"} go to ${list(others.map(other => other.name)) || "nobody: there is no other server"}. Nobody loses an address. Then you can stop it, to upgrade or repair it.`),
      others.length < 2 && h("p", {}, "Until you bring it back there is no second server."),
    ],
    deed: "Take it out of service",
  });
  if (isYes) await attempt(() => post("v1/cluster/drain", { member: member.id }));
}

export async function undrain(member) {
  await attempt(() => post("v1/cluster/undrain", { member }), "It is back. Its clients return to it by themselves.");
}

export async function lead(member) {
  const isYes = await ask({
    question: `Let ${member.name} lead?`,
    text: h("p", {}, "It puts changes in order for all members from now on. Clients that ask in this moment are answered a little later."),
    deed: "Let it lead",
  });
  if (isYes) await attempt(() => post("v1/cluster/transfer", { member: member.id }), `${member.name} leads.`);
}

/** Takes a member out of the cluster. Returns true if that was done. */
export async function remove(member) {
  const isServer = member.role === "server";
  const isYes = await ask({
    question: `Take ${member.name} out of the cluster for good?`,
    text: [
      isServer && h("p", {}, "It may have promised addresses that the others do not know of. So its free addresses are not given to anybody for the longest time by which it may extend leases. Cluster shows until when."),
      h("p", {}, h("b", {}, "It cannot come back under its number.")),
    ],
    confirmed: `${member.name} is switched off, or will be now`,
    deed: "Take it out",
  });
  return isYes && await attempt(() => post("v1/cluster/remove", { member: member.id }), `${member.name} is out of the cluster.`) != null;
}

async function partnerDown() {
  const [situation, cluster] = await attempt(() => Promise.all([get("v1/cluster/partner-down"), get("v1/cluster")])) ?? [];
  if (!situation) return;
  const names = situation.others.map(other => {
    const name = cluster.members.find(member => member.id === other.id)?.name ?? `member ${other.id}`;
    return other.heard_seconds_ago == null ? name : `${name} (last heard ${duration(other.heard_seconds_ago)} ago)`;
  });
  const isYes = await ask({
    question: "Are the others switched off?",
    text: [
      h("p", {}, `This is about ${list(names)}. Say yes only if somebody has switched them off, and they stay off. Then this server serves in full from now on. Addresses that they may have given out stay unused for ${duration(situation.wait_seconds)}.`),
      situation.lossy && h("p", {}, `The others may have promised addresses that this server never saw: it lacks ${situation.entries_behind} changes or more.`),
      situation.authority_over && h("p", {}, "This server has been alone for too long to know who has which address. Until that time is over it gives no new client an address."),
      !situation.lossy && h("p", {}, "Do not start the lost server where it reaches clients but not this one: it would serve them."),
      h("p", {}, h("b", {}, "If one of them still runs, two clients can get the same address.")),
    ],
    confirmed: "I have made sure that all of them are off",
    deed: "They are off",
  });
  const { epoch, lossy, entries_behind } = situation;
  if (isYes) await attempt(() => post("v1/cluster/partner-down", { epoch, lossy, entries_behind }), "This server starts again and then serves alone. Add a second one soon.");
}

async function resume() {
  const cluster = await attempt(() => get("v1/cluster"));
  if (!cluster) return;
  const waits = cluster.waits.filter(wait => wait.command.endsWith("resume"));
  const isYes = await ask({
    question: "End the wait?",
    text: [
      ...waits.map(wait => h("p", {}, `Kept back${wait.until ? ` until ${time(wait.until)}` : ""}: ${wait.scope}.`)),
      h("p", {}, "Clients that renew then keep their addresses, and new clients get one after a probe."),
      h("p", {}, h("b", {}, "A sleeping device whose lease this cluster lacks can find its address taken.")),
    ],
    confirmed: sentence([...new Set(waits.map(wait => wait.statement))].join("; ")),
    deed: "End the wait",
  });
  if (isYes) await attempt(() => post("v1/cluster/resume", { applied_index: cluster.applied_index }), "The wait is over.");
}

/** @param {import("./types.js").Json} lease of either family */
export const sendVacate = ({ prefix, ip = prefix, vpn, mac, client_id, duid, cltt }) =>
  post(path(`v1/${prefix ? "leases6" : "leases"}/${encodeURIComponent(ip)}/vacate`, { vpn }), prefix ? { duid, cltt } : { mac, client_id, cltt });

/** Asks whether the device of a lease is gone, and frees its address if so. Returns true if that was done.
 * @param {import("./types.js").Json} lease of either family */
export async function vacate(lease) {
  const { prefix, ip = prefix, mac, duid, wait } = lease;
  const isQuarantine = wait?.kind === "quarantine";
  const isYes = await ask({
    question: isQuarantine ? `End the quarantine of ${ip}?` : `Is the device ${mac ?? duid} gone?`,
    text: h("p", {}, isQuarantine ? "If the host that was found there still uses the address, the next client declines it again."
      : `Then ${ip} is free for another client within seconds. If the device still uses it, two clients can have the same address.`),
    deed: isQuarantine ? "End the quarantine" : "It is gone",
  });
  return isYes && await attempt(() => sendVacate(lease), `${ip} is free.`) !== null;
}
