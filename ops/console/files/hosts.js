/* Hosts: clients that the operator knows, and what they get. */

import { call, get, hostRights, may, path, reader } from "./api.js";
import { HOSTS, HOST_FILE, KEYS, hostList, reservedFor } from "./columns.js";
import { attempt, goTo, occupiedText, vacate } from "./deeds.js";
import { ask, done, field, h, show } from "./dom.js";
import { listOf, timeColumn } from "./list.js";
import { optionFields } from "./options.js";
import { OPTIONS6 } from "./options6.js";
import { leasesOf } from "./reserve.js";
import { count, number, time } from "./words.js";

/** The list is read again after this time, in seconds. */
const REFRESH = 60;
/** The most hosts in one change or import; they come into force together. */
const CHANGES_MAX = 2000;

/** Clients send names such as "Zoë's phone", which a host cannot have as its host name. */
const DNS_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;

/** The kinds of hosts that the list can be limited to: the value in the API, and the text. */
const KINDS = [["", "All hosts"], ["address", "With a reserved address"], ["boot-file", "With a boot file"], ["blocked", "Blocked"]];

/** The chosen hosts by name. They stay chosen while the reader turns pages. */
const chosen = new Map();

export async function hosts(view) {
  view.title("Hosts");
  let total, last;
  const mayChange = await hostRights(view);
  const mark = (host, isChosen) => isChosen && mayChange(host) ? chosen.set(host.name, host) : chosen.delete(host.name);
  // With the shift key, all from the box before to this one become like this one.
  const choose = event => {
    const at = list.page.items.findIndex(host => host.name === event.target.name);
    const before = event.shiftKey ? list.page.items.findIndex(host => host.name === last) : -1;
    const [from, to] = [before < 0 ? at : before, at].sort((one, other) => one - other);
    list.page.items.slice(from, to + 1).forEach(host => mark(host, event.target.checked));
    last = event.target.name;
    draw();
  };
  const chooseAll = async () => {
    const all = await attempt(() => list.spec.load({ ...list.query, after: null, limit: CHANGES_MAX }));
    if (!all) return;
    chosen.clear();
    all.items.forEach(host => mark(host, true));
    if (all.next) done(`The first ${number(CHANGES_MAX)} are chosen. More cannot be changed in one step.`);
    draw();
  };
  const chooseNone = () => { chosen.clear(); draw(); };
  const several = async name => {
    const deeds = await import("./several.js");
    if (await deeds[name]([...chosen.values()])) chooseNone();
  };
  const canChange = may("operate");
  const boxColumn = {
    get head() { return h("input", { type: "checkbox", "aria-label": "Choose all on this page", onclick: event => { list.page.items.forEach(host => mark(host, event.target.checked)); draw(); } }); },
    cell: host => mayChange(host) && h("input", { type: "checkbox", name: host.name, "aria-label": `Choose ${host.name}`, onclick: choose }),
  };
  const list = hostList(view, {}, { key: undefined, kinds: KINDS, columns: canChange ? [boxColumn, ...HOSTS] : HOSTS, redraw: () => draw() });
  const draw = () => {
    const { text, kind, after } = list.query, hasMore = list.page.next || after;
    // A change names the version that it replaces.
    list.page.items.filter(host => chosen.has(host.name)).forEach(host => mark(host, true));
    show(view.region,
      h("div", { class: "head" }, h("div", {}, h("h1", {}, "Hosts"), h("p", {}, total ? `${count(total, "client")} that you know. A host can have a reserved address, options or a boot file, or be blocked.` : "No hosts yet. Add clients that you know, or import a list.")),
        canChange && h("div", { class: "row" }, h("a", { class: "button", href: "#import" }, "Import…"), h("a", { class: "button primary", href: "#host" }, "Add a host"))),
      total > 0 && h("div", { class: "stack" },
        canChange && h("div", { class: "row chosen" },
          chosen.size > 0 && [h("b", { role: "status" }, `${count(chosen.size, "host")} chosen`), h("button", { onclick: () => several("change") }, "Change…"), h("button", { onclick: () => several("remove") }, "Remove…"), h("button", { class: "link", onclick: chooseNone }, "Choose none")],
          hasMore && h("button", { class: "link", onclick: chooseAll }, text || kind ? "Choose all that match" : "Choose all")),
        list.node()));
    const [every, ...boxes] = view.region.querySelectorAll("table input");
    if (!every) return;
    for (const one of boxes) one.checked = chosen.has(one.name);
    every.checked = boxes.length > 0 && boxes.every(one => one.checked);
    every.indeterminate = !every.checked && boxes.some(one => one.checked);
  };
  view.every(REFRESH, async () => {
    ({ total } = await get(path("v1/hosts", { limit: 1 }), view));
    await list.refresh();
  });
}

/** The IPv6 part of a host: the key in the API, the name of the field, its label and its hint. */
const FIELDS6 = [["duid", "duid", "DUID", "Hexadecimal. Needed only if the servers do not learn its MAC."], ["address", "address6", "IPv6 address", "Empty: any address of the pool."], ["prefix", "prefix", "Delegated prefix", "Such as 2001:db8:1ff::/48. Empty: any prefix of the pool."]];

const words = text => text.split(/[\s,]+/).filter(Boolean);
/** @type {(value: any) => boolean} */
const isEmpty = value => value == null || (typeof value === "object" && !Object.keys(value).length);

export async function host(view) {
  const name = view.parameters.get("name");
  const past = name ? await get(`v1/hosts/${encodeURIComponent(name)}/history`, view) : null;
  const isRemoved = past?.items.length > 0 && !past.items[0].after;
  const known = name && !isRemoved ? await get(`v1/hosts/${encodeURIComponent(name)}`, view).catch(unlessMissing) : null;
  const mayChange = await hostRights(view);
  if (name && !known) return showRemoved(view, name, past.items, past.items.some(item => item.after && mayChange(item.after)));
  const given = key => view.parameters.get(key);
  const entry = known ?? { mac: given("mac") ? [given("mac")] : [], address: words(given("address") ?? ""), subnet: given("subnet"), hostname: DNS_LABEL.test(given("hostname") ?? "") ? given("hostname") : null, blocked: given("blocked") === "yes", vpn: given("vpn") ?? undefined };
  const ipv6 = known?.ipv6 ?? Object.fromEntries(FIELDS6.map(([key, field]) => [key, words(given(field) ?? "")]));
  view.title(name ?? "New host");
  const save = async event => {
    event.preventDefault();
    const form = new FormData(event.target), text = key => form.get(key)?.trim() || undefined;
    const changed = { ...entry, name: name ?? text("name"), hostname: text("hostname"), lease: text("lease"), note: text("note"), blocked: form.has("blocked"), address: words(text("address") ?? ""), classes: words(text("classes") ?? ""), boot: { ...entry.boot, file: text("file"), script: text("script") } };
    for (const [key] of KEYS) changed[key] = form.get(key) === entry[key]?.join(" ") ? entry[key] : key === "circuit-id" ? [text(key)].filter(Boolean) : words(text(key) ?? "");
    Object.assign(changed, { subnet: text("subnet"), labels: words(text("labels") ?? ""), options: options.read() });
    // Members of `ipv6` that have no field stay as they are.
    changed.ipv6 = { ...ipv6, subnet: text("subnet6"), lease: text("lease6"), options: options6.read(), ...Object.fromEntries(FIELDS6.map(([key, field]) => [key, words(text(field) ?? "")])) };
    if (Object.values(changed.ipv6).every(isEmpty)) changed.ipv6 = known?.ipv6 ? null : undefined;
    const call_ = () => name ? call("PUT", `v1/hosts/${encodeURIComponent(name)}`, { json: changed }) : call("POST", "v1/hosts", { json: [changed] });
    const before = await leasesOf(known);
    const outcome = await attempt(call_);
    if (!outcome) return;
    const freed = await freeAddresses(before);
    goTo("hosts", `${changed.name} is saved, and active at all servers.`, occupiedText(outcome, freed));
  };
  const remove = async () => {
    const isYes = await ask({ question: `Remove ${name}?`, deed: "Remove", text: [
      h("p", {}, reservedFor(known).length ? `The lease of ${reservedFor(known).join(", ")} ends. At its next renewal the client gets the address back if it is in a pool, and otherwise another one.` : known.blocked ? "The client can get an address again." : "The client keeps its lease, and gets the settings of its subnet at the next renewal."),
      h("p", {}, "You can bring the host back from its history.")] });
    const before = isYes && await leasesOf(known);
    if (isYes && await attempt(() => call("DELETE", path(`v1/hosts/${encodeURIComponent(name)}`, { version: known.version })))) {
      await freeAddresses(before);
      goTo("hosts", `${name} is removed.`);
    }
  };
  const canChange = known ? mayChange(known) : may("operate");
  const input = (label, key, value, hint, more = {}) => field(label, { name: key, value: value ?? "", readonly: !canChange, ...more }, hint);
  const options = optionFields(entry.options ?? {}, (await get("v1/option-names", view)).items, { canChange });
  const options6 = optionFields(ipv6.options ?? {}, OPTIONS6, { canChange, isSecond: true });
  show(view.region,
    h("div", { class: "head" }, h("div", {}, h("a", { href: "#hosts" }, "Hosts"), h("h1", {}, name ?? "Add a host")),
      canChange && (known?.mac || known?.ipv6?.duid) && h("a", { class: "button", href: `#${path("device", { host: name })}` }, "Replace the device")),
    !canChange && may("operate") && h("p", { class: "note" }, `This host ${known.subnet ? `is in ${known.subnet}, which does not have the label ${reader.label}` : "counts in all subnets"}, so you cannot change it.`),
    h("div", { class: "two" },
      h("form", { class: "form", onsubmit: save },
        !name && input("Name", "name", given("hostname"), "How you call it. It cannot be changed later.", { required: true }),
        h("fieldset", {}, h("legend", {}, "Identified by"),
          input("MAC", "mac", (entry.mac ?? []).join(" "), "Several are separated by spaces."),
          input("Remote ID", "remote-id", (entry["remote-id"] ?? []).join(" ")),
          h("details", { open: ["client-id", "circuit-id", "subscriber-id", "relay-id", "subnet"].some(key => entry[key]?.length) || Boolean(reader.label) }, h("summary", {}, "Other keys"), h("div", { class: "stack after" },
            input("Client identifier", "client-id", (entry["client-id"] ?? []).join(" "), "Hexadecimal."), input("Circuit ID", "circuit-id", (entry["circuit-id"] ?? []).join(" "), "Needs the subnet, too."), input("Subnet", "subnet", entry.subnet, `Only there, such as 10.20.0.0/16. Empty: ${reader.label && canChange ? "the subnet of its address" : "everywhere"}.`),
            input("Subscriber ID", "subscriber-id", (entry["subscriber-id"] ?? []).join(" ")), input("Relay ID", "relay-id", (entry["relay-id"] ?? []).join(" "))))),
        h("fieldset", {}, h("legend", {}, "What it gets"),
          input("Address", "address", (entry.address ?? []).join(" "), "Empty: any address of the pool. A client that has another one moves at its next renewal."),
          input("Host name", "hostname", entry.hostname), input("Boot file", "file", entry.boot?.file, null, { placeholder: "inherited" }), input("Script for iPXE", "script", entry.boot?.script, null, { placeholder: "inherited" }),
          input("Lease time", "lease", entry.lease, null, { placeholder: "inherited" }), input("Classes", "classes", (entry.classes ?? []).join(" ")),
          h("label", {}, h("input", { type: "checkbox", name: "blocked", checked: entry.blocked, disabled: !canChange }), " Block: it gets no address")),
        h("details", { open: view.parameters.has("ipv6") || !Object.values(ipv6).every(isEmpty) }, h("summary", {}, "IPv6"),
          h("div", { class: "stack after" }, FIELDS6.map(([key, field, label, hint]) => input(label, field, (ipv6[key] ?? []).join(" "), hint)),
            input("IPv6 subnet", "subnet6", ipv6.subnet, "The host counts only on its link. Empty: the link of its IPv4 subnet, or everywhere."),
            input("Valid lifetime", "lease6", ipv6.lease, "Such as 7d. Empty: that of its class or subnet."), options6.node)),
        options.node, input("Labels", "labels", (entry.labels ?? []).join(" ")),
        input("Note", "note", entry.note),
        canChange && h("p", { class: "row" }, h("button", { class: "primary" }, "Save"), h("a", { class: "button", href: "#hosts" }, "Cancel"), name && h("button", { type: "button", onclick: remove }, "Remove…"))),
      past?.items.length > 0 && h("div", {}, h("h2", {}, "History"), changes(name, past.items, canChange))));
}

function unlessMissing(error) {
  if (error.status !== 404) throw error;
  return null;
}

function showRemoved(view, name, past, canChange) {
  view.title(name);
  show(view.region,
    h("div", { class: "head" }, h("div", {}, h("a", { href: "#hosts" }, "Hosts"), h("h1", {}, name), h("p", {}, past.length ? "This host was removed." : "There is no host with this name."))),
    past.length > 0 && h("div", {}, h("h2", {}, "History"), changes(name, past, canChange)));
}

/** The names of the settings in which two hosts differ. */
function differences(before, after) {
  if (!before || !after) return before ? "removed" : "added";
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  keys.delete("version");
  const changed = [...keys].filter(key => JSON.stringify(before[key]) !== JSON.stringify(after[key]));
  return changed.map(key => key === "blocked" ? (after.blocked ? "blocked" : "not blocked") : `${key}: ${plain(before[key])} → ${plain(after[key])}`).join("; ");
}

const plain = value => value == null ? "none" : typeof value === "object" ? Object.entries(value).map(([key, item]) => Array.isArray(value) ? plain(item) : `${key} ${plain(item)}`).join(" ") || "none" : String(value);

function changes(name, items, canChange) {
  const back = async item => {
    const isYes = await ask({ question: `Make ${name} what it was?`, deed: "Go back", text: h("p", {}, `It gets the settings of ${time(item.changed)} again. This is a new change, so you can take it back as well.`) });
    const outcome = isYes && await attempt(() => call("POST", `v1/hosts/${encodeURIComponent(name)}/rollback`, { json: { revision: item.revision } }));
    if (!outcome) return;
    dispatchEvent(new Event("hashchange"));
    done(`${name} is what it was.`, occupiedText(outcome));
  };
  return listOf({ label: "History", columns: [timeColumn("When", item => item.changed), { head: "Who", value: item => item.caller.replace(/ at .*/, "") }, { head: "What", classes: "any", value: item => differences(item.before, item.after) },
    { head: "", classes: "n", cell: item => canChange && item !== items[0] && item.after && h("button", { class: "link", onclick: () => back(item) }, "Back to this") }] }, items);
}

export async function bulk(view) {
  view.title("Import hosts");
  let entries = [], warnings = [], problem = "";
  const read = async event => {
    const file = event.target.files[0];
    done();
    try {
      const reply = file ? await call("POST", "v1/host-file", { text: file, type: "text/csv" }) : { items: [] };
      entries = reply.items;
      warnings = reply.warnings ?? [];
      problem = "";
    } catch (error) {
      entries = [];
      warnings = [];
      problem = error.message.replaceAll("`", "'");
    }
    draw();
  };
  const send = async event => {
    event.preventDefault();
    const replaces = new FormData(event.target).has("replace");
    const outcome = await attempt(() => call("POST", path("v1/hosts", { replace: replaces }), { json: entries }));
    if (outcome) done(`${count(entries.length, "host")} imported; ${number(outcome.changed)} of them are new or changed. `, h("a", { href: "#hosts" }, "Hosts"), occupiedText(outcome));
  };
  const draw = () => show(view.region,
    h("div", { class: "head" }, h("div", {}, h("a", { href: "#hosts" }, "Hosts"), h("h1", {}, "Import hosts"), h("p", {}, "A table as a spreadsheet or ", h("code", {}, "leasehold host export"), " saves it. All are taken, or none."))),
    h("form", { class: "form", onsubmit: send },
      field("File", { name: "file", type: "file", accept: ".csv,.tsv,.txt,.jsonl,.json", required: true, onchange: read }),
      problem && h("div", { class: "bad", role: "alert" }, problem.split("\n").map(line => h("p", {}, line))),
      warnings.length > 0 && h("div", { class: "warn", role: "alert" }, warnings.map(line => h("p", {}, line.replaceAll("`", "'")))),
      h("label", {}, h("input", { type: "checkbox", name: "replace" }), " Replace hosts that exist already"),
      h("p", {}, h("button", { class: "primary", disabled: !entries.length || problem !== "" }, entries.length ? `Import ${count(entries.length, "host")}` : "Import"))),
    entries.length > 0 && listOf({ label: "Hosts of the file", heading: "Hosts of the file", size: 10, columns: HOSTS.map((column, at) => at ? column : { ...column, cell: undefined }), file: HOST_FILE }, entries));
  draw();
}

/** Offers to free the addresses that a change has taken from their old devices, and returns those that were freed.
 * @param {Array<{ip: string, vpn: ?string}>} before */
async function freeAddresses(before) {
  const freed = [];
  for (const lease of before) {
    const [now] = await leasesOf({ address: [lease.ip ?? lease.prefix], vpn: lease.vpn });
    if (now?.wait?.kind === "ended_lease" && await vacate(now)) freed.push(now.ip ?? now.prefix);
  }
  return freed;
}
