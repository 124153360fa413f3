/* The page of a prefix pool, with its form. */

/** @import * as T from "./types.js" */
import { get, may, mayEverywhere, path } from "./api.js";
import { subnetHref } from "./columns.js";
import { goTo } from "./deeds.js";
import { done, facts, h, show } from "./dom.js";
import { hostsInside, lease6List, longLink } from "./families.js";
import { optionFields } from "./options.js";
import { OPTIONS6 } from "./options6.js";
import { poolHref, readPrefixPools, waitingNote } from "./pools6.js";
import { LIFETIMES, inputs, readers, settingsForm, timeFields } from "./settings_form.js";
import { number } from "./words.js";

/** The figures are read again after this time, in seconds. */
const REFRESH = 30;
const SUGGESTED_LENGTH = 56;

/** @param {T.Json} entry
 * @param {boolean} canChange */
function fieldsOf(entry, canChange) {
  const isNew = !entry.version, input = inputs(canChange), options = optionFields(entry.options ?? {}, OPTIONS6, { canChange });
  const nodes = [
    isNew && input("Name", "name", entry.name, { required: true }, "Subnets list it under Prefix pools. It cannot be changed later."),
    input("Prefix", "prefix", entry.prefix, { required: true, placeholder: "2001:db8:100::/40" }),
    input("Delegated length", "length", entry.length, { required: true, type: "number", min: 16, max: 64 }, isNew ? "Each router gets a prefix of this length." : "A change ends all leases of the pool."),
    input("Excluded prefixes", "exclude", entry.exclude, {}, "They are delegated only by reservation."),
    options.node, timeFields(LIFETIMES, entry, canChange),
    h("details", {}, h("summary", {}, "Classes, labels and more"), h("div", { class: "stack after" },
      input("Classes", "classes", entry.classes, {}, "Empty: all clients."), input("Labels", "labels", entry.labels),
      input("Link subnet", "link_subnet", entry.link_subnet, { type: "number", min: 0 }, "The /64 with this number in each prefix is for the client's link (RFC 6603)."),
      isNew && input("VPN (VRF)", "vpn", entry.vpn, { placeholder: "global" }))),
  ];
  /** @type {(form: HTMLFormElement) => T.Json} */
  const read = form => {
    const { given, integer, ranges, words, names, lease } = readers(form, entry);
    return {
      ...entry, ...isNew && { name: given("name"), vpn: given("vpn") }, prefix: given("prefix"), length: integer("length") ?? entry.length, exclude: ranges("exclude"),
      classes: names("classes"), labels: words("labels"), link_subnet: integer("link_subnet"), options: options.read(), lease: lease(LIFETIMES),
    };
  };
  return { nodes, read };
}

/** @type {(pool: T.Json) => Element} */
const usage = pool => h("div", { class: "stack" }, h("h2", {}, "Prefixes"),
  facts(["Pool size", number(pool.size)], ["Delegated", number(pool.leased)], ["Waiting", pool.waiting && number(pool.waiting)], ["Free", number(pool.free)],
    ["Subnets", pool.subnets.length > 0 && pool.subnets.map((/** @type {string} */ prefix) => [longLink(subnetHref(prefix, pool.vpn), prefix), " "])]),
  waitingNote([pool]), !pool.subnets.length && h("p", { class: "note" }, `No subnet delegates from it. Add ${pool.name} to the prefix pools of an IPv6 subnet.`));

/** Shows a prefix pool, or the form of a new one.
 * @param {T.View} view */
export async function prefixPool(view) {
  const name = view.parameters.get("name"), canChange = mayEverywhere("network");
  const [head, use, settings, hosts] = ["head", "side", "", ""].map(classes => h("div", { class: classes }));
  /** @type {(text: string, about?: string) => Element} */
  const title = (text, about) => h("div", {}, h("a", { href: "#subnets6" }, "IPv6 subnets"), h("h1", {}, text), about && h("p", {}, about));
  const url = (query = {}) => path(name ? `v1/pools6/${encodeURIComponent(name)}` : "v1/pools6", query);
  const spec = {
    view, url, canChange, noun: "prefix pool", key: "name", list: "subnets6", fields: (/** @type {T.Json} */ entry) => fieldsOf(entry, canChange),
    limit: "Subnets of several labels may share a prefix pool, so a token with a label cannot change it.",
  };
  view.title(name ?? "Add a prefix pool");
  if (!name) {
    show(head, title("Add a prefix pool"));
    settingsForm(settings, { ...spec, saved: (entry, ...message) => goTo(poolHref(entry.name), ...message) }, { length: SUGGESTED_LENGTH });
    view.region.append(head, settings);
    return settings.querySelector("input")?.focus();
  }
  const find = async () => (await readPrefixPools(view)).find(pool => pool.name === name);
  if (!await find()) return show(view.region, title(`There is no prefix pool ${name}`));
  const scope = {}, leases = lease6List(view, scope, { heading: "Delegated prefixes", size: 25 });
  const drawFigures = async () => {
    const pool = await find();
    if (!pool) return;
    show(head, title(name, `/${pool.length} prefixes of ${pool.prefix}${pool.vpn ? ` · VPN (VRF) ${pool.vpn}` : ""}`), may("admin") && h("a", { class: "button", href: `#${path("network", { prefix: pool.prefix })}` }, "Edit as TOML"));
    show(use, usage(pool));
    Object.assign(scope, { subnet: pool.prefix, vpn: pool.vpn ?? "" });
    await leases.refresh();
  };
  const drawSettings = async () => {
    const entry = await get(url(), view);
    settingsForm(settings, { ...spec, saved }, entry);
    show(hosts, await hostsInside(view, entry.prefix, entry.vpn ?? null));
  };
  /** @type {(entry: T.Json, ...message: any[]) => Promise<void>} */
  const saved = (_, ...message) => drawFigures().then(drawSettings).finally(() => done(...message));
  view.region.append(head, h("div", { class: "two" }, use, settings), leases.node(), hosts);
  view.every(REFRESH, drawFigures);
  await drawSettings();
}
