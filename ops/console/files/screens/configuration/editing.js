// The state of the TOML editor.

import { ChangeCheck } from "../../components/change-check.js";
import { withRulesCaveat } from "../../components/change-preview.js";
import { compare } from "../../components/diff.js";
import { textOf } from "../../components/form.js";
import { api } from "../../lib/api.js";
import { merge } from "../../lib/diff.js";
import { etagOf, reportApplied } from "./changes.js";
import { isEdited, newDraft, storeDraft } from "./draft.js";
import { TextEditor } from "./text-editor.js";

/** @import { DiffRow } from "../../components/diff.js" */
/** @import { Draft } from "./draft.js" */

export class Editing {
  isStored = true;
  /** @type {DiffRow[]} */
  changes = [];
  /**
   * A revision that became active after the draft was started.
   * @type {{config: Api["Config"], changes: DiffRow[]} | null}
   */
  conflict = null;
  #view;

  /**
   * @param {View} view
   * @param {Draft} draft
   * @param {() => Promise<void>} refresh loads the active revision, and passes it to `observe`
   */
  constructor(view, draft, refresh) {
    this.#view = view;
    this.draft = draft;
    this.check = new ChangeCheck(view, refresh);
    this.editor = new TextEditor(view, (text) => this.edit(text));
    this.editor.setText(draft.text);
    this.edit(draft.text);
  }

  /**
   * @param {string} [message]
   * @returns {import("../../components/change-check.js").Change}
   */
  #change(message) {
    const { base, text } = this.draft;
    return (query) =>
      api
        .put("/v1/config", {
          query: { ...query, message },
          json: { source: text },
          ifMatch: etagOf(base),
        })
        .then(withRulesCaveat);
  }

  /** @param {Draft} draft */
  #replace(draft) {
    this.draft = draft;
    this.conflict = null;
    this.editor.setText(draft.text);
    this.check.clear();
    this.edit(draft.text);
  }

  /** @param {string} text */
  edit(text) {
    this.draft = { ...this.draft, text };
    this.isStored = storeDraft(this.draft);
    this.changes = compare(this.draft.base.source, text);
    if (isEdited(this.draft) && !this.conflict) this.check.schedule(this.#change());
    else this.check.clear();
    this.#view.redraw();
  }

  /** @param {Api["Config"]} config the active revision */
  observe(config) {
    const { base, text } = this.draft;
    if (config.tag === base.tag) return;
    if (!isEdited(this.draft) || text === config.source) this.#replace(newDraft(config));
    else this.conflict = { config, changes: compare(base.source, config.source) };
  }

  discard() {
    this.#replace(newDraft(this.conflict?.config ?? this.draft.base));
  }

  /**
   * Moves the draft onto a newer revision, and returns the number of conflicts to resolve.
   * @param {Api["Config"]} config
   */
  rebase(config) {
    const { text, conflicts } = merge(this.draft.base.source, this.draft.text, config.source);
    this.#replace({ base: config, text });
    return conflicts;
  }

  /** @param {FormData} data */
  async apply(data) {
    const { base, text } = this.draft;
    const outcome = await this.check.apply(this.#change(textOf(data, "message")), data);
    if (!outcome) return;
    // Anything that was typed during the request remains a draft.
    this.draft.base = { ...base, source: text };
    this.edit(this.draft.text);
    reportApplied(outcome);
  }
}
