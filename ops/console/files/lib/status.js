// The cluster status, which is polled on every screen. It also tells whether the page is live.

import { api } from "./api.js";
import { Resource } from "./resource.js";
import { now } from "./time.js";

export const POLL_SECONDS = 2;
/** Lets all open consoles share one computation of the status. */
export const CACHED = { max_age: 5 };
const LATE_MS = 3000;

/** @type {Resource<{cluster: Api["Cluster"], verdict: Api["Verdict"]}>} */
export let status;

/**
 * The time of the last update while the member is not responding; otherwise null.
 * @type {number | null}
 */
export let staleSince = null;
let updated = now();

const announce = () => dispatchEvent(new Event("status-changed"));

/** @param {AbortSignal} signal */
async function load(signal) {
  const late = setTimeout(() => {
    staleSince = updated;
    announce();
  }, LATE_MS);
  const options = { query: CACHED, signal };
  const requests = Promise.all([api.get("/v1/cluster", options), api.get("/v1/problems", options)]);
  const [cluster, verdict] = await requests.finally(() => clearTimeout(late));
  return { cluster, verdict };
}

function onChange() {
  if (!status.error) updated = now();
  staleSince = status.error ? updated : null;
  announce();
}

/** @param {AbortSignal} signal ends the polling */
export function watchStatus(signal) {
  updated = now();
  staleSince = null;
  status = new Resource(load, { signal, seconds: POLL_SECONDS, onChange });
  addEventListener("data-changed", () => status.reload(), { signal });
}

/** @param {number} id */
export function memberName(id) {
  const { members = [], removed = [] } = status.data?.cluster ?? {};
  return [...members, ...removed].find((member) => member.id === id)?.name ?? `member ${id}`;
}
