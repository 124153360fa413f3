/* Now: is everybody served? If not, what to do? */

import { get, may, path } from "./api.js";
import { chart, spark } from "./chart.js";
import { problemList } from "./deeds.js";
import { code, h, show, table } from "./dom.js";
import { poolName, problemsOf } from "./problems.js";
import { activity, count, day, number, now as present } from "./words.js";

/** Pools on the first view. */
const POOLS = 10;

export async function now(view) {
  const shown = {};
  let filter = "";
  const draw = () => shown.cluster && show(view.region, page(shown, filter, typed => { filter = typed; pools(); }));
  const pools = async () => {
    shown.pools = await get(path("v1/pools", { limit: POOLS, search: filter }), view);
    draw();
  };
  view.every(2, async () => {
    [shown.cluster, shown.verdict] = await Promise.all([get("v1/cluster", view), get("v1/problems", view)]);
    view.title(shown.verdict.headline);
    view.problems(problemsOf(shown.verdict));
    draw();
  });
  view.every(60, pools);
  view.every(10, async () => {
    shown.series = (await get("v1/series", view)).items;
    draw();
  });
}

function page({ cluster, pools, series, verdict }, filter, search) {
  const { headline } = verdict, problems = problemsOf(verdict);
  const hasNetwork = cluster.config_revision > 0;
  return [
    h("div", { class: "head" }, h("div", {}, h("h1", {}, headline),
      h("p", {}, lead(problems, cluster, hasNetwork)))),
    problemList(problems),
    cluster.cluster && !hasNetwork && firstSteps(),
    cluster.cluster && h("div", { class: "two" }, members(cluster, series, hasNetwork), hasNetwork && answers(series)),
    hasNetwork && series && charts(series),
    hasNetwork && pools && poolTable(pools, filter, search),
  ];
}

function lead(problems, cluster, hasNetwork) {
  if (cluster.cluster && !hasNetwork) return `${cluster.members.length > 1 ? "The members are ready. They do" : "This member is ready. It does"} not know yet which addresses to give out.`;
  if (!problems.length) return "Nothing needs you.";
  return problems.length === 1 ? "One thing needs you." : `${problems.length} things need you. The most urgent comes first.`;
}

const firstSteps = () => h("div", { class: "note" }, h("h2", {}, "Which addresses may be given out?"),
  h("p", {}, "Fill in four fields. You see the configuration before anything is active."),
  may("admin") && h("a", { class: "button primary", href: "#first" }, "Begin"),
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
  const row = member => {
    const known = series?.find(item => item.member === member.id);
    const isWrong = !member.contact || (member.role === "server" && ["isolated", "silent"].includes(member.mode));
    return [
      h("a", { href: "#cluster" }, member.name),
      h("span", { class: isWrong ? "warn" : null }, activity(member, hasNetwork), member.leader && cluster.mode !== "isolated" && ", leads"),
      member.role === "witness" ? "–" : !series ? "" : known?.intervals ? perSecond(rate(known.intervals)) : "?",
    ];
  };
  return h("div", {}, h("h2", {}, "Members"),
    table("Members", [["Name"], ["What it does"], ["Clients a second", "n"]], cluster.members.map(row)));
}

/** What was answered in the last hour, by all servers. */
function answers(series) {
  if (!series) return h("div", {});
  const since = present() - 3600;
  const intervals = series.flatMap(item => item.intervals ?? []).filter(interval => interval.at >= since);
  const sum = key => intervals.reduce((total, interval) => total + interval[key], 0);
  const rows = [["DHCPACK: address given or renewed", "served"], ["DHCPOFFER", "offered"], ["DHCPNAK", "refused"], ["No address: your rules refuse it, or none is free", "unserved"]];
  return h("div", {}, h("h2", {}, "Replies in the last hour"),
    table("Replies in the last hour", [["Reply"], ["Messages", "n"]], rows.map(([name, key]) => [key === "unserved" ? h("a", { href: "#unserved" }, name) : name, number(sum(key))])));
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

function poolTable(pools, filter, search) {
  const row = pool => {
    const used = pool.size - pool.free, share = pool.size ? used / pool.size : 0;
    const isNear = pool.free === 0 || (pool.full_at && pool.full_at - present() < 14 * 86_400);
    return [
      h("span", {}, h("a", { href: `#${path("subnet", { prefix: pool.subnet, vpn: pool.vpn })}` }, poolName(pool)), (pool.name || pool.network) && h("span", { class: "soft wide" }, ` ${pool.subnet}`), pool.vpn && h("span", { class: "soft" }, ` in VPN ${pool.vpn}`)),
      code(pool.range),
      [h("meter", { max: pool.size, value: used, "aria-label": `In use of ${pool.range}` }), `${Math.floor(share * 100)} %`],
      number(pool.free),
      spark(pool.day),
      pool.growth == null ? h("span", { class: "soft" }, "not known yet") : `${pool.growth > 0 ? "+" : ""}${number(pool.growth)}`,
      pool.free === 0 ? h("span", { class: "bad" }, "full") : pool.full_at ? h("span", { class: isNear && "warn" }, day(pool.full_at)) : h("span", { class: "soft" }, pool.growth == null ? "not known yet" : "not in sight"),
    ];
  };
  const columns = [["Subnet"], ["Pool", "wide"], ["In use", "wide"], ["Free", "n"], ["Free, last day", "wide"], ["Growth a day", "n wide"], ["Runs out", "n"]];
  const more = pools.total - pools.items.length;
  return h("div", {}, h("div", { class: "head close" }, h("h2", {}, "Free addresses"),
    (pools.total > POOLS || filter) && h("input", { type: "search", "aria-label": "Show only pools with this text", placeholder: "name or address", oninput: event => search(event.target.value) })),
    table("Free addresses", columns, pools.items.map(row)),
    h("p", { class: "soft after" }, more > 0 && `These run out first. ${count(more, "more pool")}. `, h("a", { href: "#pools" }, "All pools")),
    !pools.items.length && h("p", { class: "soft" }, filter ? "No pool has this text." : "There is no pool."));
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
      h("p", { class: "soft" }, "Nothing is active before you have seen and applied it.")));
}
