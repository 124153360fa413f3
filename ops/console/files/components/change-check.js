// Previews a configuration change with dry runs while the user types, and then applies it.

import { hasStatus } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { acceptedLoss, changePreview, leasesLost, lossCheckbox } from "./change-preview.js";
import { formErrorNotice } from "./form-errors.js";

/** @import { Outcome } from "./change-preview.js" */
/** @typedef {{dry_run?: boolean, max_leases_ended?: number}} ChangeQuery */
/** @typedef {(query: ChangeQuery) => Promise<Outcome>} Change sends the request */

const TYPING_PAUSE_MS = 400;

export class ChangeCheck {
  /** @type {{outcome?: Outcome, error?: unknown}} */
  result = {};
  #timer = 0;
  #checks = 0;
  #view;
  #onConflict;

  /**
   * @param {View} view
   * @param {() => Promise<unknown>} onConflict loads the change that somebody else made first
   */
  constructor(view, onConflict) {
    this.#view = view;
    this.#onConflict = onConflict;
    view.signal.addEventListener("abort", () => this.#cancel());
  }

  #cancel() {
    clearTimeout(this.#timer);
    return ++this.#checks;
  }

  /** @param {ChangeCheck["result"]} result */
  #show(result) {
    this.result = result;
    this.#view.redraw();
  }

  /** @param {unknown} error */
  async #failure(error) {
    if (hasStatus(error, 412)) await this.#onConflict();
    return { error, outcome: undefined };
  }

  /** @param {Change} change */
  async #dryRun(change) {
    const check = this.#cancel();
    const result = await change({ dry_run: true }).then(
      (outcome) => ({ outcome }),
      (error) => this.#failure(error),
    );
    if (check !== this.#checks) return undefined;
    this.#show(result);
    return result.outcome;
  }

  clear() {
    this.#cancel();
    this.#show({});
  }

  /** @param {Change} change */
  schedule(change) {
    this.#cancel();
    this.#timer = setTimeout(() => this.#dryRun(change), TYPING_PAUSE_MS);
  }

  /**
   * Checks the change again, and applies it unless it ends more leases than the user accepted.
   * @param {Change} change
   * @param {FormData} data of the form that contains `render()`
   * @returns {Promise<Outcome | undefined>} undefined if the change was not applied
   */
  async apply(change, data) {
    const preview = await this.#dryRun(change);
    if (!preview) return;
    if (leasesLost(preview.effect) > acceptedLoss(data)) {
      this.#view.region.querySelector("form")?.reportValidity();
      return;
    }
    try {
      return await change({ max_leases_ended: acceptedLoss(data) });
    } catch (error) {
      this.#show(await this.#failure(error));
    }
  }

  render() {
    const { outcome, error } = this.result;
    return [
      Boolean(error) && formErrorNotice("Cannot apply this change.", error),
      h("div", { role: "status" }, outcome && changePreview(outcome)),
      outcome && lossCheckbox(outcome),
    ];
  }
}
