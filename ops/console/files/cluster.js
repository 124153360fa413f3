/* Cluster: which members there are, how to stop, bring back or replace one, and what happened. */

import { call, get, may, mayEverywhere, path } from "./api.js";
import { attempt, drain, lead, problemList, remove, undrain } from "./deeds.js";
import { code, done, facts, h, rich, show } from "./dom.js";
import { lease6Href } from "./families.js";
import { listOf, timeColumn } from "./list.js";
import { problemsOf } from "./problems.js";
import { SILENT, activity, count, day, duration, exactTime, list, now, number, serves, time } from "./words.js";

/** Changes of the network that are listed with what they were for. */
const REVISIONS = 50;

export async function cluster(view) {
  const shown = {};
  const draw = () => shown.cluster && show(view.region, page(shown));
  view.every(2, async () => {
    [shown.cluster, shown.verdict] = await Promise.all([get("v1/cluster", view), get("v1/problems", view)]);
    draw();
  });
  view.every(10, async () => {
    const [events, revisions] = await Promise.all([get("v1/cluster/events", view), get(path("v1/config/history", { limit: REVISIONS }), view)]);
    const messages = new Map(revisions.items.map(item => [item.revision, item.message]));
    shown.events = events.items.map(event => ({ ...event, message: messages.get(event.revision) }));
    draw();
  });
  view.every(30, async () => {
    const [subnets, pools] = await Promise.all([get("v1/subnets6", view), get("v1/pools6", view)]);
    shown.pools6 = [["Free IPv6 addresses", subnets.items.flatMap(subnet => subnet.pools)], ["Free prefixes", pools.items.map(pool => pool.usage)]];
    draw();
  });
  view.title("Cluster");
}

function page({ cluster, verdict, events, pools6 = [] }) {
  const { members } = cluster, servers = members.filter(member => member.role === "server");
  const lost = members.filter(member => !member.contact);
  const problems = problemsOf(verdict);
  if (!cluster.cluster) return [h("div", { class: "head" }, h("h1", {}, "No cluster yet")), problemList(problems)];
  const everyone = `${SMALL[servers.length] ?? servers.length} server${servers.length === 1 ? "" : "s"}${members.length > servers.length ? ` and ${members.length - servers.length === 1 ? "a witness" : count(members.length - servers.length, "witness", "witnesses")}` : ""}`;
  const me = members.find(member => member.id === cluster.member);
  if (!me) return [h("div", { class: "head" }, h("h1", {}, verdict.headline)), problemList(problems)];
  const isAlone = me.mode === "isolated";
  const voters = members.filter(member => member.voter).length;
  const headline = isAlone ? `${me.name} is on its own` : lost.length ? `${list(lost.map(member => member.name))} ${lost.length > 1 ? "are" : "is"} lost, ${list(members.filter(member => member.contact).map(member => member.name))} go${members.length - lost.length > 1 ? "" : "es"} on` : `${everyone}${members.length > 1 ? `, ${members.length === 2 ? "both" : "all"} in contact` : ""}`;
  const risk = isAlone ? "What it says about the others is what it knew last." : lost.length ? "Bring the lost member back, or replace it, before another one fails."
    : servers.length < 2 ? "If this server fails, nobody is served. Add a second one." : voters < 3 ? "Each of them goes on alone for a time if the other fails. With a witness it would serve in full." : "Any one of them may fail, and everybody is still served in full.";
  return [
    h("div", { class: "head" }, h("div", {}, h("h1", {}, headline), h("p", {}, risk)), may("admin") && !isAlone && h("a", { class: "button", href: "#replace" }, "Add a member")),
    h("div", {}, members.map(member => memberPart(member, cluster, isAlone, pools6))),
    cluster.removed.length > 0 && h("p", { class: "soft" }, cluster.removed.map(member => `The free addresses of ${member.name} rest until ${time(member.waits_until)}, in case it gave some of them out unseen. `)),
    events && listOf({ label: "Events", heading: "What happened", empty: "Nothing since this member started.",
      columns: [timeColumn("When", event => event.at, { cell: event => exactTime(event.at) }), { head: "Event", classes: "any", cell: event => story(event, members) }] }, events),
  ];
}

/** Fewer changes are on their way at any time. */
const LAG_MIN = 100;

/** Numbers at the beginning of a sentence. */
const SMALL = ["No", "One", "Two", "Three", "Four", "Five"];

/** A duration that is most often below a second. */
const short = seconds => seconds >= 1 ? duration(seconds) : seconds < 0.001 ? "< 1 ms" : `${Math.round(seconds * 1000)} ms`;

/** What a drain still waits for. */
function progress(drain) {
  const steps = [[!drain.leads, "Another member leads"], [!drain.buckets, "Clients are answered by the other servers"], [!drain.owned_addresses && !drain.moving_addresses, "Free addresses are handed over"], [!drain.unsettled_members && !drain.vote_needed, "The others can do without it"]];
  return h("ul", { class: "checks" }, steps.map(([isDone, text]) => h("li", { class: isDone ? null : "wait" }, text)), drain.done && h("li", {}, h("b", {}, "It can be stopped now. No client will miss it.")));
}

function memberPart(member, cluster, isAlone, pools6) {
  const others = cluster.members.filter(other => other.id !== member.id);
  const certificate = cluster.certificates.filter(certificate => certificate.member === member.id && certificate.end).sort((one, other) => one.end - other.end)[0];
  const skew = member.clock_skew_seconds;
  const isServer = member.role === "server", leads = member.leader && !isAlone;
  const otherServes = others.some(other => serves(other) && !other.drain);
  const silence = member.mode === "silent" && isServer && SILENT[member.reason];
  const text = !member.contact ? (!isServer ? "It votes, and serves nobody." : isAlone ? "It may be serving its side." : otherServes ? "The other server answers its clients." : "Nobody answers its clients.") : silence ? silence[1] : !isServer ? "It votes, so that one server can go on in full when the other fails." : leads ? "It puts changes in order for all members." : "";
  return h("article", { class: "member", "data-key": member.id },
    h("div", {}, h("h2", {}, member.name), h("p", { class: member.contact ? null : "warn" }, activity(member, cluster.config_revision > 0), leads && ", leads"), text && h("p", { class: "soft" }, rich(text)), member.drain && progress(member.drain)),
    facts(["Address", code(member.address)], ["Member ID", member.id],
      ["Free for new clients", isServer && number(member.free_addresses)],
      ...pools6.map(([name, pools]) => [name, isServer && pools.length > 0 && number(pools.reduce((sum, pool) => sum + (pool.free[member.id] ?? 0), 0))]),
      ["Clock skew", member.contact && skew != null && `${short(Math.abs(skew))} apart`],
      ["Replication lag", member.contact && (member.lag_entries > LAG_MIN ? count(member.lag_entries, "change") : "none")],
      ["Round trip", member.contact && member.round_trip_seconds != null && short(member.round_trip_seconds)],
      ["Certificate", certificate && h("span", { class: certificate.end - now() < 14 * 86_400 && "warn" }, `until ${day(certificate.end)}`)]),
    h("div", { class: "act" },
      mayEverywhere("operate") && isServer && member.contact && !isAlone && (member.drain ? h("button", { onclick: () => undrain(member.id) }, "Bring it back") : otherServes ? h("button", { onclick: () => drain(member, cluster) }, "Take out of service…") : h("p", { class: "soft" }, "The only server now: it has to stay.")),
      mayEverywhere("operate") && member.contact && !isAlone && !member.leader && !member.drain && h("button", { onclick: () => lead(member) }, "Let it lead…"),
      may("admin") && !isAlone && others.length > 0 && h("a", { class: "button", href: `#${path("replace", { member: member.id })}` }, "Replace…")));
}

/** An event as a sentence. */
function story(event, members) {
  const name = members.find(member => member.id === event.member)?.name ?? `member ${event.member}`;
  const caller = event.caller?.replace(/ at .*/, "");
  switch (event.kind) {
    case "member_lost": {
      if (!event.until) return `${name} was lost. The others go on.`;
      const merged = event.merged ? `${count(event.merged, "lease")} that it gave out meanwhile ${event.merged === 1 ? "is" : "are"} merged; ${event.conflicts ? `${count(event.conflicts, "address", "addresses")} went to two clients` : "no address went to two clients"}.` : "It gave out no address meanwhile.";
      return `${name} was out of contact for ${duration(event.until - event.at)}. ${merged}`;
    }
    case "member_back": return `${name} is in contact again.`;
    case "member_started": return `${name} started.`;
    case "member_stopped": return `${name} was stopped.`;
    case "member_joined": return `${name} joined the cluster.`;
    case "member_removed": return `${name} was removed from the cluster.`;
    case "drain_started": return `${name} was drained.`;
    case "drain_ended": return `${name} was returned to service.`;
    case "drain_suspended": return `The drain of ${name} was suspended, because the last other server stopped.`;
    case "leader_elected": return `${name} was elected leader.`;
    case "quorum_restored": return `${name} had no quorum for ${duration(event.seconds)}.`;
    case "config_changed": return [`${caller} applied `, h("a", { href: `#${path("history", { revision: event.revision })}` }, `revision ${event.revision}`), event.message ? `: ${event.message}` : "."];
    case "host_changed":
    case "host_removed": return ["Host ", h("a", { href: `#${path("host", { name: event.host })}` }, event.host), event.hosts > 1 ? ` and ${number(event.hosts - 1)} more were ` : " was ", event.kind === "host_changed" ? "changed." : "removed."];
    case "conflict6": return [h("a", { href: lease6Href(event.lease6) }, event.lease6.prefix), " was given to two clients while members were apart."];
    case "conflict": return [h("a", { href: `#${path("lease", { ip: event.lease.ip, vpn: event.lease.vpn })}` }, event.lease.ip), ` was given to two clients while members were apart. ${event.lease.hostname_text ?? event.lease.mac} has to get another one.`];
    case "partner_down": return `Somebody said that ${name} is switched off. The cluster went on without it.`;
    default: return "Earlier events are missing on this member.";
  }
}

/** Adds a member, and takes the one that it replaces out. */
export async function replace(view) {
  const id = Number(view.parameters.get("member")) || null;
  const state = { cluster: await get("v1/cluster", view), token: null };
  const known = new Set(state.cluster.members.map(member => member.id));
  const gone = () => state.cluster.members.find(member => member.id === id);
  const title = gone() ? `Replace ${gone().name}` : "Add a member";
  view.title(title);
  const makeToken = async () => {
    state.token = (await attempt(() => call("POST", "v1/cluster/token", { json: {} })))?.token;
    draw();
  };
  const takeOut = async () => {
    if (await remove(gone())) location.hash = "cluster";
  };
  const copy = async () => {
    await navigator.clipboard.writeText(state.token);
    done("Copied.");
  };
  const draw = () => {
    const { cluster, token } = state;
    const me = cluster.members.find(member => member.id === cluster.member), lost = gone();
    const newcomer = cluster.members.find(member => !known.has(member.id));
    const lag = newcomer?.lag_entries, isWitness = lost?.role === "witness";
    show(view.region, h("div", { class: "head" }, h("div", {}, h("a", { href: "#cluster" }, "Cluster"), h("h1", {}, title), h("p", {}, lost ? "A new machine takes its place. Clients notice nothing." : "A new machine joins. Clients notice nothing."))),
      h("ol", { class: "steps" },
        lost && h("li", {}, h("b", {}, `Switch ${lost.name} off for good.`), h("p", {}, lost.contact ? h("span", { class: "warn" }, "It still answers. Take it out of service first, so that no client waits.") : "It does not answer. It must not come back under its number.")),
        h("li", {}, h("b", {}, "Install Leasehold on the new machine.")),
        h("li", {}, h("b", {}, "Let it join."), token ? [h("p", {}, `Run this there as root${isWitness ? "" : ", with the interface of its clients for eth1"}, and paste the token when it asks:`), h("pre", { class: "cmd" }, `leasehold setup ${isWitness ? "--witness" : "eth1"} --join ${me.address}`), h("pre", { class: "cmd" }, token),
          h("p", { class: "soft" }, "The token lets one machine in, once, within 24 hours. ", navigator.clipboard && h("button", { class: "link", onclick: copy }, "Copy"))]
          : may("admin") ? h("p", {}, h("button", { class: "primary", onclick: makeToken }, "Make a token")) : h("p", { class: "soft" }, "An administrator makes a token for it.")),
        h("li", {}, h("b", {}, "It learns all leases."), h("p", { role: "status" }, !newcomer ? "Waiting for it." : newcomer.voter ? `${newcomer.name} knows all leases and serves.` : `${newcomer.name} has joined${lag ? ` and lacks ${count(lag, "change")}` : " and learns"}.`)),
        lost && h("li", {}, h("b", {}, `Take ${lost.name} out of the cluster.`), h("p", {}, `Its ${number(lost.free_addresses)} free addresses rest for a time, in case it gave some of them out unseen.`),
          may("admin") && h("p", { class: "row" }, h("button", { disabled: lost.contact, onclick: takeOut }, "Take it out…"), lost.contact && h("small", {}, "It still answers: switch it off first.")))));
  };
  view.every(2, async () => {
    state.cluster = await get("v1/cluster", view);
    draw();
  });
}
