// The form for subnets of both families and for prefix pools.

import { button } from "../../components/button.js";
import { ChangeCheck } from "../../components/change-check.js";
import { fieldGrid, form, inputField, submitButton } from "../../components/form.js";
import { card, pageHeader, row, stack } from "../../components/layout.js";
import { OptionEditor } from "../../components/option-editor.js";
import { tag, vpnTag } from "../../components/text.js";
import { toastWithWarnings } from "../../components/toast.js";
import { byId, h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { navigate, subnetHref } from "../../lib/location.js";
import { dataChanged } from "../../lib/view.js";
import { fieldGroups, initialText, otherSettings, readFields } from "./fields.js";
import { KINDS, nameOf } from "./kinds.js";
import { BACK_TO_LIST } from "./page-states.js";
import { reviewContent } from "./review.js";

const COMMON_OPTIONS = {
  subnet4: ["routers", "domain-name-servers", "domain-name"],
  subnet6: ["dns-servers", "domain-list"],
  prefix_pool: [],
};

export class SubnetForm {
  /** @type {Partial<Record<import("./kinds.js").Kind, OptionEditor>>} */
  #optionEditors = {};
  #check;
  #view;
  #draft;

  /**
   * @param {View} view
   * @param {import("./draft.js").Draft} draft
   */
  constructor(view, draft) {
    this.#view = view;
    this.#draft = draft;
    this.#check = new ChangeCheck(view, () => draft.loadTheirs());
  }

  get #optionEditor() {
    const { kind } = this.#draft;
    const names = [...this.#view.params.getAll("option"), ...COMMON_OPTIONS[kind]];
    return (this.#optionEditors[kind] ??= new OptionEditor(this.#view, KINDS[kind].family, names));
  }

  #read() {
    const { kind, initial } = this.#draft;
    const data = new FormData(/** @type {HTMLFormElement} */ (byId("subnet-form")));
    return {
      ...readFields(kind, initial, data),
      options: this.#optionEditor.read(data, initial.options),
    };
  }

  #scheduleCheck() {
    this.#check.clear();
    if (this.#draft.isReady) this.#check.schedule(this.#draft.toChange());
  }

  /** @param {Event} event */
  #onInput(event) {
    const { name, value } = /** @type {HTMLInputElement} */ (event.target);
    if (name === "prefix") {
      this.#draft.setPrefix(value.trim());
      // The fields must show the new suggestions before they are read.
      this.#view.redraw();
    }
    this.#draft.mine = this.#read();
    this.#scheduleCheck();
  }

  #merge() {
    this.#draft.merge();
    this.#scheduleCheck();
    byId("review").focus();
  }

  /** @param {FormData} data */
  async #submit(data) {
    const { target, isReady } = this.#draft;
    const outcome = isReady && (await this.#check.apply(this.#draft.toChange(), data));
    if (!outcome) return document.getElementById("review")?.scrollIntoView({ block: "nearest" });
    const message = `Saved ${nameOf(target)} in revision ${outcome.revision}.`;
    toastWithWarnings(message, outcome.warnings);
    dataChanged();
    if (!this.#view.signal.aborted) navigate(subnetHref(target));
  }

  #fieldCards() {
    const { kind, initial, base } = this.#draft;
    const { general, pools, times, advanced } = fieldGroups(kind, initial);
    /** @param {import("./fields.js").Field} field */
    const input = (field) =>
      inputField(field.label, {
        ...field.attributes,
        name: field.name,
        value: initialText(field, initial),
      });
    const cards = stack(
      card({ title: "Addressing" }, fieldGrid(general.map(input), pools.map(input))),
      card({ title: "Options" }, this.#optionEditor.render(initial.options)),
      card({ title: "Lease times" }, fieldGrid(times.map(input))),
      card({ title: "More settings" }, fieldGrid(advanced.map(input))),
    );
    // After a merge, the new key resets the fields to the merged values.
    return h("div", { "data-key": base.version, oninput: (event) => this.#onInput(event) }, cards);
  }

  /** @param {string} cancelHref */
  #previewCard(cancelHref) {
    const { kind, base, isNew } = this.#draft;
    const content = reviewContent(this.#draft, this.#check, () => this.#merge());
    const kept = otherSettings(base);
    return card(
      { title: "Preview" },
      h("div", { id: "review", class: "stack", tabindex: -1 }, content),
      kept.length > 0 && h("small", {}, `Not shown, and left unchanged: ${joinNames(kept)}.`),
      row(submitButton(isNew ? `Add ${KINDS[kind].noun}` : "Save"), button("Cancel", cancelHref)),
    );
  }

  render() {
    const { kind, base, target, isNew } = this.#draft;
    /** @type {[string, string]} */
    const back = isNew ? BACK_TO_LIST : [nameOf(base), subnetHref(target)];
    const badges = [target.prefix && tag(KINDS[kind].title), vpnTag(target.vpn)];
    return [
      pageHeader(`${isNew ? "Add" : "Edit"} ${KINDS[kind].noun}`, { back, badges }),
      form(
        { id: "subnet-form", submit: (data) => this.#submit(data) },
        this.#fieldCards(),
        this.#previewCard(back[1]),
      ),
    ];
  }
}
