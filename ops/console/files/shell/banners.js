// Warns on every screen when the page does not show the current state of the whole cluster.

import { notice } from "../components/layout.js";
import { rich } from "../components/text.js";
import { api } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { Resource } from "../lib/resource.js";
import { session } from "../lib/session.js";
import { staleSince, status } from "../lib/status.js";
import { time } from "../lib/time.js";

/**
 * Console URLs by member ID. They are collected early, because a failed member cannot be asked.
 * @type {Map<number, string>}
 */
const consoles = new Map();

/** @param {string} host */
const isLoopback = (host) => ["localhost", "[::1]"].includes(host) || host.startsWith("127.");

/** @param {URL} url */
const isReachable = ({ hostname }) => !isLoopback(hostname) || isLoopback(location.hostname);

/** @param {AbortSignal} signal ends the polling */
export function watchConsoles(signal) {
  const onChange = () => {
    for (const { member, url } of page.data?.items ?? []) {
      if (url && isReachable(new URL(url))) consoles.set(member, url);
    }
  };
  const page = new Resource(() => api.get("/v1/cluster/consoles", { signal }), {
    signal,
    seconds: 60,
    onChange,
  });
}

function otherConsoles() {
  const { members = [], member } = status.data?.cluster ?? {};
  const others = members.filter(({ id }) => id !== member && consoles.has(id));
  if (!others.length)
    return (
      members.length > 1 && rich("Run `leasehold console` on another member to open its console.")
    );
  // A new tab preserves any text that was typed into this one.
  return others.map(({ id, name }, index) => [
    index > 0 && " · ",
    h(
      "a",
      { href: `${consoles.get(id)}/${location.hash}`, target: "_blank" },
      `Open the console of ${name}`,
    ),
  ]);
}

export function banners() {
  const { member } = session;
  if (staleSince !== null) {
    const title = h("strong", {}, `Not live since ${time(staleSince)}.`);
    return notice(
      "critical",
      title,
      ` ${member} is not responding. This page shows the last known state. `,
      otherConsoles(),
    );
  }
  const cluster = status.data?.cluster;
  if (!cluster?.cluster || (cluster.mode !== "isolated" && cluster.leader != null)) return null;
  const title = h("strong", {}, `${member} has no quorum.`);
  return notice(
    "warning",
    title,
    " This page shows its own view, which may be out of date. ",
    otherConsoles(),
  );
}
