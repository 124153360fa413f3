/* Changes of several hosts in one step. The members make all of them, or none. */

import { call, get, path } from "./api.js";
import { reservedFor } from "./columns.js";
import { attempt } from "./deeds.js";
import { ask, done, field, h, show, table } from "./dom.js";
import { count, list, number } from "./words.js";

/** Names that are shown before the rest is only counted. */
const NAMES = 5;

const words = text => text.split(/[\s,]+/).filter(Boolean);

/** The changes to choose from. `read` returns the present value of a host as text, `write` what is changed,
 * and `effect` says what follows for clients. Those with `value` need no typed text. */
const CHANGES = {
  file: { name: "Boot file", empty: "as its network says", read: host => host.boot?.file ?? "", write: (host, text) => ({ boot: { ...host.boot, file: text || undefined } }), effect: "Clients get it with their next message. Devices load it when they restart." },
  classes: { name: "Classes", empty: "none", read: host => (host.classes ?? []).join(" "), write: (host, text) => ({ classes: words(text) }), effect: "The settings of the classes count from the next message of each client." },
  note: { name: "Note", empty: "none", read: host => host.note ?? "", write: (host, text) => ({ note: text || undefined }), effect: "Clients notice nothing." },
  block: { name: "Block them", value: "blocked", read: host => host.blocked ? "blocked" : "served", write: () => ({ blocked: true }), effect: "Their leases end at once. The next renewal of each client is refused, and then it gets no address." },
  unblock: { name: "Unblock them", value: "served", read: host => host.blocked ? "blocked" : "served", write: () => ({ blocked: false }), effect: "Each client gets an address when it asks again." },
};

/** Names of hosts, of which many are only counted. */
const named = hosts => list(hosts.length > NAMES + 1 ? [...hosts.slice(0, NAMES).map(host => host.name), `${number(hosts.length - NAMES)} more`] : hosts.map(host => host.name));

const are = amount => amount === 1 ? "is" : "are";

const send = (hosts, parameters = {}) => call("POST", path("v1/hosts", parameters), { json: hosts });

/** A button that makes the hosts again what they were. */
const takeBack = (text, hosts, parameters) => h("button", { class: "link", onclick: () => attempt(() => send(hosts, parameters), `${count(hosts.length, "host")} ${are(hosts.length)} as before.`) }, text);

/** Asks what to change, shows the difference, and changes the hosts. Returns true if that was done. */
export async function change(hosts) {
  const difference = h("div", { class: "stack" });
  let changed = [], kind = "file", text = "";
  const draw = () => {
    const { empty, effect, read, value, write } = CHANGES[kind], next = value ?? text;
    changed = hosts.filter(host => read(host) !== next).map(host => ({ before: host, after: { ...host, ...write(host, text) } }));
    const groups = Map.groupBy(changed, ({ before }) => read(before));
    show(difference,
      !value && field("New value", { name: "new-value", value: "", placeholder: empty, oninput: event => { text = event.target.value.trim(); draw(); } }),
      changed.length > 0 && table("Difference", [["Now"], ["Then"], ["Hosts"]], [...groups].map(([before, group]) => [before || empty, next || empty, named(group.map(one => one.before))])),
      h("p", { role: "status" }, changed.length ? `${changed.length === hosts.length ? "" : `${number(hosts.length - changed.length)} of ${number(hosts.length)} have it already. `}${effect}` : "All of them have it already."));
  };
  const choose = event => { kind = event.target.value; draw(); };
  draw();
  const isYes = await ask({
    question: `Change ${count(hosts.length, "host")}`, deed: "Change them",
    text: [field("What to change", { name: "what", value: kind, onchange: choose, options: Object.entries(CHANGES).map(([value, { name }]) => ({ value, text: name })) }), difference],
  });
  if (!isYes || !changed.length) return false;
  const outcome = await attempt(() => send(changed.map(one => one.after), { replace: true }));
  if (!outcome) return false;
  // One change gives all of them the same version. If somebody changes one of them later, none is taken back.
  const first = await get(`v1/hosts/${encodeURIComponent(changed[0].before.name)}`).catch(() => null);
  done(`${count(changed.length, "host")} ${are(changed.length)} changed, at all servers. `, first && takeBack("Take it back", changed.map(one => ({ ...one.before, version: first.version })), { replace: true }));
  return true;
}

/** Asks whether to remove the hosts, and does it. Returns true if that was done. */
export async function remove(hosts) {
  const reserved = hosts.filter(host => reservedFor(host).length).length, blocked = hosts.filter(host => host.blocked).length;
  const isYes = await ask({
    question: `Remove ${count(hosts.length, "host")}?`, deed: "Remove them",
    text: [
      h("p", {}, `${named(hosts)} ${hosts.length === 1 ? "is an ordinary client" : "are ordinary clients"} then.`),
      reserved > 0 && h("p", {}, `${count(reserved, "of them has", "of them have")} a reserved address or prefix, whose lease ends. At its next renewal the client gets the address back if it is in a pool, and otherwise another one.`),
      blocked > 0 && h("p", {}, h("b", {}, `${count(blocked, "of them is", "of them are")} blocked, and can get an address again.`)),
    ],
  });
  if (!isYes || !await attempt(() => send(hosts, { remove: true }))) return false;
  done(`${count(hosts.length, "host")} ${are(hosts.length)} removed. `, takeBack("Bring back", hosts.map(host => ({ ...host, version: undefined }))));
  return true;
}
