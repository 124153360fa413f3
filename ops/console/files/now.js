/* Now: is everybody served? If not, what to do? */

import { get, may, path } from "./api.js";
import { chart, spark } from "./chart.js";
import { IN_USE, POOL_FILE, figure, plain, subnetHref } from "./columns.js";
import { problemList } from "./deeds.js";
import { code, h, show } from "./dom.js";
import { List, listOf, timeColumn } from "./list.js";
import { poolName, problemsOf } from "./problems.js";
import { activity, day, number, now as present } from "./words.js";

/** Pools on the first view. */
const POOLS = 10;
/** The most pools that one call returns. */
const POOLS_MAX = 10_000;

export async function now(view) {
  const shown = {};
  const draw = () => shown.cluster && show(view.region, page(shown, pools));
  const pools = poolList(view, draw);
  view.every(2, async () => {
    [shown.cluster, shown.verdict] = await Promise.all([get("v1/cluster", view), get("v1/problems", view)]);
    view.title(shown.verdict.headline);
    view.problems(problemsOf(shown.verdict));
    draw();
  });
  view.every(60, async () => {
    await pools.refresh();
    shown.pools6 = await (await import("./pools6.js")).allPools6(view, POOLS);
    draw();
  });
  view.every(10, async () => {
    shown.series = (await get("v1/series", view)).items;
    draw();
  });
}

function page({ cluster, series, verdict, pools6 }, pools) {
  const { headline } = verdict, problems = problemsOf(verdict);
  const hasNetwork = cluster.config_revision > 0;
  return [
    h("div", { class: "head" }, h("div", {}, h("h1", {}, headline),
      h("p", {}, lead(problems, cluster, hasNetwork)))),
    problemList(problems),
    cluster.cluster && !hasNetwork && firstSteps(),
    cluster.cluster && h("div", { class: "two" }, members(cluster, series, hasNetwork), hasNetwork && answers(series)),
    hasNetwork && series && charts(series),
    pools6 && h("p", { class: "soft" }, "Replies and rates count DHCPv4 only."),
    hasNetwork && pools.page && h("div", {}, pools.node(), h("p", { class: "soft after" }, pools.page.total > POOLS && !pools.query.sort && "Those that run out first are at the top. ", h("a", { href: "#pools" }, "All pools"))),
    pools6?.(),
  ];
}

function lead(problems, cluster, hasNetwork) {
  if (cluster.cluster && !hasNetwork) return `${cluster.members.length > 1 ? "The members are ready. They do" : "This member is ready. It does"} not know yet which addresses to give out.`;
  if (!problems.length) return "Nothing needs you.";
  return problems.length === 1 ? "One thing needs you." : `${problems.length} things need you. The most urgent comes first.`;
}

const firstSteps = () => h("div", { class: "note" }, h("h2", {}, "Which addresses may be given out?"),
  h("p", {}, "Fill in four fields. You see the configuration before anything is active."),
  may("network") && h("a", { class: "button primary", href: may("admin") ? "#first" : "#add-subnet" }, "Begin"),
  h("p", { class: "soft" }, "Moving from another server? ", h("code", {}, "leasehold import kea"), " and ", h("code", {}, "leasehold import isc-dhcpd"), " bring configuration, hosts and leases along."));

/** Clients served a second, by the last intervals of a server. */
function rate(intervals) {
  const last = intervals.at(-1), before = intervals.at(-2);
  const parts = [last, last?.seconds < 30 && before].filter(Boolean);
  const seconds = parts.reduce((sum, part) => sum + part.seconds, 0);
  return seconds ? parts.reduce((sum, part) => sum + part.served, 0) / seconds : 0;
}

const perSecond = value => value >= 10 || value === 0 ? number(value) : value < 0.1 ? "below 0.1" : value.toFixed(1);

function members(cluster, series, hasNetwork) {
  const served = member => {
    const intervals = member.role === "server" && series?.find(item => item.member === member.id)?.intervals;
    return intervals ? rate(intervals) : null;
  };
  const isWrong = member => !member.contact || (member.role === "server" && ["isolated", "silent"].includes(member.mode));
  return listOf({ label: "Members", heading: "Members", key: "members", isBrief: true, columns: [
    plain("Name", "name", { classes: "any", cell: member => h("a", { href: "#cluster" }, member.name) }),
    { head: "What it does", cell: member => h("span", { class: isWrong(member) && "warn" }, activity(member, hasNetwork), member.leader && cluster.mode !== "isolated" && ", leads") },
    { head: "Clients a second", classes: "n", value: served, cell: member => member.role === "witness" ? "–" : !series ? "" : served(member) == null ? "?" : perSecond(served(member)) },
  ] }, cluster.members);
}

/** What was answered in the last hour, by all servers. */
function answers(series) {
  if (!series) return h("div", {});
  const since = present() - 3600;
  const intervals = series.flatMap(item => item.intervals ?? []).filter(interval => interval.at >= since);
  const sum = key => intervals.reduce((total, interval) => total + interval[key], 0);
  const rows = [["DHCPACK: address given or renewed", "served"], ["DHCPOFFER", "offered"], ["DHCPNAK", "refused"], ["No address: your rules refuse it, or none is free", "unserved"]];
  const columns = [plain("Reply", "name", { cell: ({ name, key }) => key === "unserved" ? h("a", { href: "#unserved" }, name) : name }), figure("Messages", "messages")];
  return listOf({ label: "Replies in the last hour", heading: "Replies in the last hour", key: "replies", isBrief: true, columns }, rows.map(([name, key]) => ({ name, key, messages: sum(key) })));
}

/** Adds up what all servers did in the same five minutes. */
function charts(series) {
  const points = new Map();
  for (const interval of series.flatMap(item => item.intervals ?? [])) {
    // The newest interval is not over. Too short a part of it would show chance.
    if (interval.seconds < 30) continue;
    const slot = Math.floor(interval.at / 300);
    const point = points.get(slot) ?? { at: interval.at, served: 0, slowest: 0 };
    point.served += interval.served / interval.seconds;
    point.slowest = Math.max(point.slowest, interval.reply_seconds ?? 0);
    points.set(slot, point);
  }
  const sorted = [...points.entries()].sort(([one], [other]) => one - other).map(([, point]) => point);
  const values = key => sorted.map(point => ({ at: point.at, value: point[key] }));
  return h("div", { class: "two even" },
    chart("Clients served a second", values("served"), perSecond),
    chart("Reply time, p99", values("slowest"), value => `${Number((value * 1000).toPrecision(2))} ms`));
}

/** @param {{free: number, full_at: ?number, growth: ?number}} pool */
function runsOut({ free, full_at, growth }) {
  if (free === 0) return h("span", { class: "bad" }, "full");
  if (full_at) return h("span", { class: full_at - present() < 14 * 86_400 && "warn" }, day(full_at));
  return h("span", { class: "soft" }, growth == null ? "not known yet" : "not in sight");
}

/** The first view reads only the pools that it shows. Another order or page needs all of them.
 * @param {import("./types.js").View} view
 * @param {() => void} redraw */
function poolList(view, redraw) {
  const name = pool => [h("a", { href: subnetHref(pool.subnet, pool.vpn) }, poolName(pool)), (pool.name || pool.network) && h("span", { class: "soft wide" }, ` ${pool.subnet}`), pool.vpn && h("span", { class: "soft" }, ` in VPN ${pool.vpn}`)];
  const columns = [
    { head: "Subnet", classes: "any", value: poolName, cell: name }, plain("Pool", "range", { classes: "wide", cell: pool => code(pool.range) }), IN_USE, figure("Free", "free"),
    { head: "Free, last day", classes: "wide", cell: pool => spark(pool.day) },
    { ...figure("Growth a day", "growth", "n wide"), cell: ({ growth }) => growth == null ? h("span", { class: "soft" }, "not known yet") : `${growth > 0 ? "+" : ""}${number(growth)}` },
    timeColumn("Runs out", pool => pool.free === 0 ? present() : pool.full_at, { classes: "n", cell: runsOut }),
  ].map(column => ({ ...column, order: column.value && column.head }));
  const load = async query => {
    const needsAll = query.sort || query.after, { items, total } = await get(path("v1/pools", { limit: needsAll ? POOLS_MAX : query.limit, search: query.text }), view);
    const page = new List({ label: "Pools", columns }, items).select({ ...query, text: null });
    return needsAll || items.length === POOLS_MAX ? page : { items, total, next: total > items.length ? String(items.length) : null };
  };
  return new List({ label: "Free addresses", heading: "Free addresses", key: "pools", isBrief: true, size: POOLS, hint: "name or address", empty: "There is no IPv4 pool.", columns, file: POOL_FILE, load, redraw });
}

/** A form for the first configuration. */
export async function first(view) {
  const { field } = await import("./dom.js");
  view.title("First configuration");
  const next = event => {
    event.preventDefault();
    const form = new FormData(event.target), text = key => form.get(key).trim();
    const strings = value => `[${value.split(/[\s,]+/).filter(Boolean).map(item => JSON.stringify(item)).join(", ")}]`;
    const draft = `[options]\ndomain-name-servers = ${strings(text("dns"))}\n\n[[subnet]]\nprefix = ${JSON.stringify(text("prefix"))}\npools = ${strings(text("pools"))}\noptions = { routers = ${strings(text("router"))} }\n`;
    sessionStorage.setItem("draft", JSON.stringify({ text: draft, tag: "*" }));
    location.hash = "network";
  };
  show(view.region, h("div", { class: "head" }, h("div", {}, h("a", { href: "#now" }, "Now"), h("h1", {}, "Which addresses may be given out?"))),
    h("form", { class: "form", onsubmit: next },
      field("Subnet", { name: "prefix", required: true, placeholder: "10.20.0.0/16" }, "The addresses of one link, as a prefix."),
      field("First and last address", { name: "pools", required: true, placeholder: "10.20.1.0-10.20.255.250" }),
      field("Router that clients use", { name: "router", required: true, placeholder: "10.20.0.1" }),
      field("DNS servers", { name: "dns", required: true, placeholder: "192.0.2.53, 192.0.2.54" }),
      h("p", { class: "row" }, h("button", { class: "primary" }, "Show the configuration"), h("a", { class: "button", href: "#now" }, "Cancel")),
      h("p", {}, h("a", { href: "#subnet6" }, "Begin with an IPv6 subnet instead")),
      h("p", { class: "soft" }, "Nothing is active before you have seen and applied it.")));
}
