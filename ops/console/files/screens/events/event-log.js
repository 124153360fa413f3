// Loads the cluster events once for both the timeline and the list.

import { api } from "../../lib/api.js";
import { describe } from "./describe.js";

/** @typedef {import("./lanes.js").TimedEvent & import("./describe.js").Description} Entry */

const DESCRIBED_REVISIONS = 50;
const POLL_SECONDS = 10;

export class EventLog {
  /**
   * Newest first.
   * @type {Entry[]}
   */
  entries = [];
  /**
   * The time from which the entries are complete.
   * @type {number | null | undefined}
   */
  since;
  /** @type {Map<number, string | null | undefined>} */
  #messages = new Map();

  /** @param {AbortSignal} signal */
  async refresh(signal) {
    const { items, since } = await api.get("/v1/cluster/events", { signal });
    const newest = items.find(({ revision }) => revision)?.revision;
    if (newest && !this.#messages.has(newest)) await this.#loadMessages(signal);
    /** @type {import("./lanes.js").TimedEvent[]} */
    const events = items.map(({ at = 0, kind = "", ...event }) => ({ ...event, at, kind }));
    this.entries = events.map((event) => ({ ...event, ...describe(event, this.#messages) }));
    this.since = since;
  }

  /** @param {AbortSignal} signal */
  async #loadMessages(signal) {
    const { items } = await api.get("/v1/config/history", {
      query: { limit: DESCRIBED_REVISIONS },
      signal,
    });
    for (const { revision, message } of items) this.#messages.set(revision, message);
  }
}

/**
 * Polls the events, newest first.
 * @param {View} view
 */
export function watchEvents(view) {
  const log = new EventLog();
  return view.load((signal) => log.refresh(signal).then(() => log.entries), POLL_SECONDS);
}

/** @typedef {ReturnType<typeof watchEvents>} Events */
