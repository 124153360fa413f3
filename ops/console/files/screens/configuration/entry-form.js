// The page that adds, edits or removes a global option or a class.

import { button } from "../../components/button.js";
import { ChangeCheck } from "../../components/change-check.js";
import { form, submitButton } from "../../components/form.js";
import { card, pageHeader, row } from "../../components/layout.js";
import { changeList, conflictNotice } from "../../components/setting-changes.js";
import { whenLoaded } from "../../components/states.js";
import { muted, tag } from "../../components/text.js";
import { byId, h } from "../../lib/dom.js";
import { navigate } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { changesOf, merge } from "../../lib/settings.js";
import { confirmChange, reportApplied } from "./changes.js";

/** @import { Change } from "../../components/change-check.js" */

/**
 * @template Entry
 * @typedef {object} EntryOptions
 * @property {string} noun
 * @property {string} name empty for a new entry
 * @property {[text: string, href: string]} back
 * @property {(signal: AbortSignal) => Promise<Entry>} load
 * @property {(initial: Entry, mine: Entry) => Child} fields
 * @property {(data: FormData, initial: Entry) => Entry} read
 * @property {(mine: Entry, base: Entry) => Change} save
 * @property {(base: Entry) => Change} remove
 * @property {string} removalEffect
 */

/**
 * @template Entry
 * @typedef {object} Versions
 * @property {Entry} base the saved entry that the change is based on
 * @property {Entry} initial the values that the fields started with
 * @property {Entry} mine the values in the fields
 * @property {Entry} [theirs] a newer saved entry
 */

/** @template {import("../../lib/settings.js").Settings} Entry */
export class EntryForm {
  #view;
  #options;
  #check;
  /** @type {import("../../lib/resource.js").Resource<Versions<Entry>>} */
  #versions;
  #merges = 0;

  /**
   * @param {View} view
   * @param {EntryOptions<Entry>} options
   */
  constructor(view, options) {
    this.#view = view;
    this.#options = options;
    this.#check = new ChangeCheck(view, () => this.#loadTheirs());
    this.#versions = view.load(async (signal) => {
      // A reload must not discard what the user typed.
      if (this.#versions?.data) return this.#versions.data;
      const base = await options.load(signal);
      return { base, initial: base, mine: base };
    });
  }

  async #loadTheirs() {
    const { data } = this.#versions;
    // If the entry was removed, the member's error message remains visible.
    if (data) data.theirs = await this.#options.load(this.#view.signal).catch(() => undefined);
  }

  /** @param {Versions<Entry>} versions */
  #onInput(versions) {
    const element = /** @type {HTMLFormElement} */ (byId("entry-form"));
    versions.mine = this.#options.read(new FormData(element), versions.initial);
    this.#check.clear();
    if (element.checkValidity())
      this.#check.schedule(this.#options.save(versions.mine, versions.base));
  }

  /**
   * @param {Versions<Entry>} versions
   * @param {Entry} theirs
   */
  #merge({ base, mine }, theirs) {
    const merged = merge(base, mine, theirs);
    this.#versions.data = { base: theirs, initial: merged, mine: merged };
    this.#merges++;
    this.#check.clear();
    this.#check.schedule(this.#options.save(merged, theirs));
    byId("preview").focus();
  }

  #leave() {
    if (!this.#view.signal.aborted) navigate(this.#options.back[1]);
  }

  /**
   * @param {Versions<Entry>} versions
   * @param {FormData} data
   */
  async #submit({ base, initial }, data) {
    const { read, save } = this.#options;
    const outcome = await this.#check.apply(save(read(data, initial), base), data);
    if (!outcome) return document.getElementById("preview")?.scrollIntoView({ block: "nearest" });
    reportApplied(outcome);
    this.#leave();
  }

  async #remove() {
    const { noun, name, load, remove, removalEffect } = this.#options;
    const dialog = {
      title: `Remove ${noun} ${name}?`,
      action: "Remove",
      content: h("p", {}, removalEffect),
    };
    if (await confirmChange(remove(await load(this.#view.signal)), dialog)) this.#leave();
  }

  /** @param {Versions<Entry>} versions */
  #preview(versions) {
    const { base, mine, theirs } = versions;
    const changes = changesOf(base, mine);
    if (theirs)
      return conflictNotice(changes, changesOf(base, theirs), () => this.#merge(versions, theirs));
    return [
      changes.length > 0 ? changeList(changes) : muted("No changes yet."),
      this.#check.render(),
    ];
  }

  /** @param {Versions<Entry>} versions */
  #form(versions) {
    const { fields, back } = this.#options;
    const attributes = {
      class: "stack entry-fields",
      // After a merge, the new key resets the fields to the merged values.
      "data-key": this.#merges,
      disabled: !may("network"),
      oninput: () => this.#onInput(versions),
    };
    const preview = card(
      { title: "Preview" },
      h("div", { id: "preview", class: "stack", tabindex: -1 }, this.#preview(versions)),
      row(submitButton("Save"), button("Cancel", back[1])),
    );
    return form(
      { id: "entry-form", class: "editor-layout", submit: (data) => this.#submit(versions, data) },
      h("fieldset", attributes, fields(versions.initial, versions.mine)),
      may("network") && preview,
    );
  }

  render() {
    const { noun, name, back } = this.#options;
    const isRemovable = name && this.#versions.data && may("network");
    const actions = isRemovable && button("Remove", () => this.#remove(), { kind: "danger" });
    return [
      pageHeader(name || `Add ${noun}`, {
        back,
        actions,
        badges: !may("network") && tag("Read-only"),
      }),
      whenLoaded(this.#versions, (versions) => this.#form(versions)),
    ];
  }
}
