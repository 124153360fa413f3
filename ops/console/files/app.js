/* The frame of the console: which screen is shown, who is signed in, and whether the page is live. */

import { Unreachable, call, get, may, reader } from "./api.js";
import { byId, done, field, h, rich, show } from "./dom.js";
import { first, now } from "./now.js";
import { problemsOf } from "./problems.js";
import { returnFromProvider, singleSignOn } from "./single-sign-on.js";
import { sentence, time } from "./words.js";

/** Loads the imports of subnets.js with it. The browser would find them only one level after the other. */
const loadSubnets = async () => (await Promise.all([import("./subnets.js"), import("./subnet_form.js"), import("./settings_form.js"), import("./map.js"), import("./options.js"), import("./addresses.js")]))[0];

/** Each screen: the entry of the navigation that it belongs to, and what draws it. Only the first view is
 * loaded at once. */
const SCREENS = {
  now: ["now", now],
  first: ["now", first],
  find: ["find", async view => (await import("./find.js")).find(view)],
  unserved: ["find", async view => (await import("./find.js")).unserved(view)],
  lease: ["find", async view => (await import("./find.js")).lease(view)],
  lease6: ["find", async view => (await import("./lease6.js")).lease6(view)],
  subnets6: ["subnets", async view => (await import("./subnets6.js")).subnets6(view)],
  subnet6: ["subnets", async view => (await import("./subnets6.js")).subnet6(view)],
  leases6: ["subnets", async view => (await import("./subnets6.js")).leases6(view)],
  "prefix-pool": ["subnets", async view => (await import("./prefix_pool.js")).prefixPool(view)],
  subnets: ["subnets", async view => (await loadSubnets()).subnets(view)],
  subnet: ["subnets", async view => (await loadSubnets()).subnet(view)],
  pools: ["subnets", async view => (await loadSubnets()).pools(view)],
  leases: ["subnets", async view => (await loadSubnets()).leases(view)],
  "add-subnet": ["subnets", async view => (await loadSubnets()).addSubnet(view)],
  device: ["hosts", async view => (await import("./reserve.js")).device(view)],
  hosts: ["hosts", async view => (await import("./hosts.js")).hosts(view)],
  host: ["hosts", async view => (await import("./hosts.js")).host(view)],
  import: ["hosts", async view => (await import("./hosts.js")).bulk(view)],
  network: ["network", async view => (await import("./network.js")).network(view)],
  history: ["network", async view => (await import("./history.js")).history(view)],
  cluster: ["cluster", async view => (await import("./cluster.js")).cluster(view)],
  replace: ["cluster", async view => (await import("./cluster.js")).replace(view)],
};
/** The page says that it is not live if no call was answered for this time, in milliseconds. */
const STALE_AFTER = 4000;

/** Each screen looks for problems so often, in seconds. Now does so by itself, and more often. */
const WATCH = 15;
/** The addresses of the other consoles are read so often, in milliseconds. */
const CONSOLES_REFRESH = 60_000;

let leave = new AbortController();
/** When the member answered last, and since when it does not. */
let answered = Date.now(), silentSince = null;
/** Names and addresses of the other servers' consoles. They are read early, because a silent member does not
 * tell them any more. */
let consoles = [], nextReading = null;

/** What a screen works with. */
class View {
  constructor(region, parameters, signal) {
    Object.assign(this, { region, parameters, signal });
  }

  title(text) {
    document.title = `${text} · Leasehold`;
  }

  /** Shows the number of problems in the navigation. */
  problems(problems) {
    const count = byId("count"), isUrgent = problems.some(problem => problem.isUrgent);
    count.hidden = !problems.length;
    count.className = isUrgent ? "count red" : "count";
    count.setAttribute("aria-label", `${problems.length} ${isUrgent ? "urgent " : ""}problem${problems.length === 1 ? "" : "s"}`);
    count.textContent = problems.length;
  }

  /** Calls `refresh` at once and then every so many seconds, as long as the screen is shown and the tab
   * is visible. */
  every(seconds, refresh) {
    const run = async () => {
      if (this.signal.aborted) return;
      const late = setTimeout(missed, STALE_AFTER);
      if (!document.hidden) await guarded(refresh, this.signal);
      clearTimeout(late);
      setTimeout(run, silentSince ? 1000 : seconds * 1000);
    };
    // After a change, its effect is shown at once.
    addEventListener("changed", () => guarded(refresh, this.signal), { signal: this.signal });
    run();
  }
}

/** Runs something of a screen, and says what went wrong. */
async function guarded(work, signal) {
  try {
    await work();
    heard();
  } catch (error) {
    if (signal.aborted || error.status === 401) return;
    if (error instanceof Unreachable) return missed();
    heard();
    done(h("b", { class: "bad" }, "Something went wrong. "), rich(sentence(error.message)));
    if (error.status === undefined) throw error;
  }
}

// Leaving a screen aborts its calls, also those that follow a saved change.
addEventListener("unhandledrejection", event => event.reason?.name === "AbortError" && event.preventDefault());

function heard() {
  answered = Date.now();
  silentSince = null;
  byId("stale").hidden = true;
  show(byId("live"), `Live, ${new Date().toTimeString().slice(0, 8)}`);
}

function missed() {
  silentSince ??= answered;
  if (Date.now() - answered < STALE_AFTER) return;
  const since = time(silentSince / 1000);
  show(byId("stale"), h("b", {}, `Not live since ${since}. `), `${reader.member ?? "This member"} does not answer your browser; it is tried again every second. Everything below is from ${since}. `, others());
  byId("stale").hidden = false;
  const heading = document.querySelector("#view h1");
  if (heading) heading.textContent = heading.textContent.replace("are served", `were served at ${since}`).replace("is served", `was served at ${since}`).replace("are being served", `were being served at ${since}`).replace("has not started yet", `had not started at ${since}`).replace("is serving all clients that can", "was serving all clients that could").replace("is the only active", "was the only active").replace("serves", "served");
  show(byId("live"), "");
}

/** Links to the other consoles. They open in tabs of their own, because this page may have typed text. */
function others() {
  if (!consoles.length) return ["On the machine of another member, ", h("code", {}, "leasehold console"), " prints a link to its console."];
  const links = consoles.map(({ name, url }, at) => [at > 0 && " or ", h("a", { href: `${url}/${location.hash}`, target: "_blank" }, `the console of ${name}`)]);
  return ["Meanwhile, use ", links, ". It may ask you to sign in."];
}

/** Reads the addresses of the other consoles, and does so again from time to time. */
async function readConsoles() {
  clearTimeout(nextReading);
  nextReading = setTimeout(readConsoles, CONSOLES_REFRESH);
  try {
    if (reader.name && !document.hidden) {
      const [{ items }, cluster] = await Promise.all([get("v1/cluster/consoles"), get("v1/cluster")]);
      const urls = new Map(items.filter(item => item.url && isReachable(new URL(item.url))).map(item => [item.member, item.url]));
      // A server that does not answer now may do so later, so its address is kept.
      const known = ({ id, name }) => ({ id, name, url: urls.get(id) ?? consoles.find(console => console.id === id)?.url });
      consoles = cluster.members.filter(member => member.id !== cluster.member).map(known).filter(console => console.url);
    }
  } catch (error) {
    // Each screen says it if the member does not answer.
    if (!(error instanceof Unreachable) && !error.status) throw error;
  }
}

const isLoopback = name => name === "localhost" || name === "[::1]" || name.startsWith("127.");

/** Whether this browser may reach an address. One on loopback needs a browser on that machine. */
const isReachable = url => url.origin !== location.origin && (!isLoopback(url.hostname) || isLoopback(location.hostname));

async function open() {
  leave.abort();
  leave = new AbortController();
  const { signal } = leave;
  const [name, query] = location.hash.slice(1).split("?");
  const [section, draw] = SCREENS[name] ?? SCREENS.now;
  document.querySelectorAll("nav a").forEach(link => {
    if (link.hash === `#${section}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  });
  document.querySelector(".who").open = false;
  // Its question was about the screen before.
  byId("ask").close("");
  const region = h("div", { id: "view" });
  byId("view").replaceWith(region);
  scrollTo(0, 0);
  const view = new View(region, new URLSearchParams(query), signal);
  if (draw !== now) view.every(WATCH, () => watch(view));
  await guarded(() => draw(view), signal);
}

async function watch(view) {
  view.problems(problemsOf(await get("v1/problems", view)));
}

/** Signs in if this page was opened with a link of `leasehold console`. */
async function openLink() {
  const [name, query] = location.hash.slice(1).split("?");
  if (name !== "link") return;
  // The link is worth nothing any more, so it need not stay in the history of the browser.
  history.replaceState(null, "", "#now");
  try {
    await call("PUT", "sign-in", { json: { secret: new URLSearchParams(query).get("secret") } });
  } catch (error) {
    if (!error.status) throw error;
    done("This link was used already, or is older than a minute. Run ", h("code", {}, "leasehold console"), " again, or type a token.");
  }
}

/** Shows who is signed in, or asks for a token. */
async function begin() {
  let session;
  try {
    await openLink();
    await returnFromProvider();
    session = await get("sign-in");
  } catch (error) {
    if (!(error instanceof Unreachable)) throw error;
    missed();
    setTimeout(begin, 1000);
    return;
  }
  Object.assign(reader, { label: null }, session);
  document.body.classList.toggle("out", !session.name);
  if (!session.name) return signIn(session);
  show(byId("member"), session.member);
  show(byId("signed-in"), "Signed in as ", h("b", {}, session.name), `, role ${session.role}, until ${time(session.until)}. This page comes from ${session.member}.`);
  const limits = { read: "you can look at everything and change nothing", operate: "you can change hosts, leases and which server serves, but neither the network nor the members", network: "you can change subnets, hosts and leases, but neither the rest of network.toml nor the members" };
  const labelled = `you can change ${may("network") ? "subnets with the label" : "only the hosts and leases of subnets with the label"} ${session.label}${may("network") ? ", their hosts and leases, and nothing else" : ""}`;
  byId("role").hidden = may("admin");
  show(byId("role"), "You have the role ", h("b", {}, session.role), `: ${session.label && may("operate") ? labelled : limits[session.role]}.`);
  await open();
  readConsoles();
}

function signIn(session) {
  leave.abort();
  document.title = "Sign in · Leasehold";
  const submit = async event => {
    event.preventDefault();
    const form = event.target, button = form.querySelector("button:not([type])");
    button.disabled = true;
    try {
      await call("POST", "sign-in", { token: new FormData(form).get("token").trim() });
      done();
      await begin();
      byId("main").focus({ preventScroll: true });
    } catch (error) {
      // A header cannot have all letters.
      const isUnknown = (error.status === 401 && !error.message.includes("expired")) || error.cause instanceof TypeError;
      show(form.querySelector("[role=alert]"), isUnknown ? "This token is unknown. It may be mistyped, or removed." : rich(sentence(error.message)));
      button.disabled = false;
      form.token.select();
    }
  };
  show(byId("view"), h("form", { class: "sign-in", onsubmit: submit, "data-key": "sign-in" },
    h("div", {}, h("h1", {}, "Sign in"), h("p", { class: "soft" }, `You reach ${session.member}, which ${session.serves ? "serves clients" : "serves no clients"}.`)),
    singleSignOn(session.single_sign_on),
    h("input", { type: "text", hidden: true, autocomplete: "username", value: session.member }),
    field("Token", { name: "token", type: "password", required: true, autocomplete: "current-password" }, ["Your administrator makes one: ", h("code", {}, "leasehold token new NAME --role operate")]),
    h("p", { class: "bad", role: "alert" }), h("button", { class: !session.single_sign_on && "primary" }, "Sign in"),
    h("p", { class: "soft" }, "Without a token: run ", h("code", {}, "leasehold console"), ` as root on the machine of ${session.member}. It prints a link that signs you in.`)));
  byId("field-token").focus();
}

function theme(chosen) {
  document.documentElement.style.colorScheme = chosen;
  byId("theme").value = chosen;
}

theme(localStorage.getItem("theme") ?? "light dark");
byId("theme").onchange = event => {
  localStorage.setItem("theme", event.target.value);
  theme(event.target.value);
};
byId("sign-out").onclick = async () => {
  await call("DELETE", "sign-in");
  await begin();
};
document.querySelector(".skip").onclick = event => {
  event.preventDefault();
  byId("main").focus();
};
addEventListener("hashchange", async () => {
  if (!reader.name) return;
  done();
  await open();
  byId("main").focus({ preventScroll: true });
});
addEventListener("signed-out", () => { if (reader.name) begin(); });
addEventListener("keydown", event => {
  if (!(event.ctrlKey || event.metaKey) || event.key !== "k" || !reader.name) return;
  event.preventDefault();
  if (location.hash.startsWith("#find")) byId("field-q")?.select();
  else location.hash = "find";
});
if (location.hash.startsWith("#subnet")) loadSubnets();
begin();
