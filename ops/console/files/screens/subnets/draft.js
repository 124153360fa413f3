// An unsaved subnet or prefix pool.

import { withRulesCaveat } from "../../components/change-preview.js";
import { isIpv6 } from "../../lib/addresses.js";
import { changesOf, merge } from "../../lib/settings.js";
import { loadEntry, saveEntry } from "./requests.js";
import { suggestSettings } from "./suggestions.js";

/** @import { Entry, Target } from "./requests.js" */

const KEYS_IN_MESSAGE = 4;

export class Draft {
  /**
   * A newer version that someone else has saved.
   * @type {Entry | undefined}
   */
  theirs;
  #vpn;

  /**
   * @param {Pick<Target, "kind" | "vpn">} target
   * @param {Entry} base the saved settings, or the defaults of a new entry
   */
  constructor({ kind, vpn }, base) {
    this.kind = kind;
    // A VPN that is inherited from a shared network is not among the settings.
    this.#vpn = vpn;
    this.base = base;
    /** The values of the fields that the user has not edited. */
    this.initial = base;
    this.isNew = !base.version;
    /** The settings with the user's edits. */
    this.mine = base;
  }

  get changes() {
    return changesOf(this.base, this.mine);
  }

  get isReady() {
    const { prefix, name, length } = this.mine;
    const required = this.kind === "prefix_pool" ? [prefix, name, length] : [prefix];
    return required.every(Boolean) && this.changes.length > 0;
  }

  /** @returns {Target} */
  get target() {
    const { name, prefix, vpn } = this.mine;
    return { kind: this.kind, name, prefix, vpn: this.#vpn ?? vpn };
  }

  /**
   * Derives the family and the suggested settings of a new subnet.
   * @param {string} prefix
   */
  setPrefix(prefix) {
    if (this.kind === "prefix_pool" || !prefix) return;
    this.kind = isIpv6(prefix) ? "subnet6" : "subnet4";
    this.initial = { ...this.base, ...suggestSettings(prefix) };
  }

  /** If this fails, for example after a removal, the form shows the member's refusal instead. */
  async loadTheirs() {
    const current = await loadEntry(this.target).catch(() => undefined);
    this.theirs = current?.version === this.base.version ? undefined : current;
  }

  merge() {
    if (!this.theirs) return;
    this.initial = this.mine = merge(this.base, this.mine, this.theirs);
    this.base = this.theirs;
    this.theirs = undefined;
  }

  /** @returns {import("../../components/change-check.js").Change} */
  toChange() {
    const { target, mine } = this;
    const keys = this.changes.map(({ key }) => key);
    const summary = keys.length > KEYS_IN_MESSAGE ? `${keys.length} settings` : keys.join(", ");
    const message = this.isNew ? `Add ${mine.prefix}` : `Change ${mine.prefix}: ${summary}`;
    return async (query) => {
      const outcome = await saveEntry(target, mine, { ...query, message });
      return keys.includes("classes") ? withRulesCaveat(outcome) : outcome;
    };
  }
}
