// The editor for network.toml, with a preview of the change.

import { button } from "../../components/button.js";
import { openDialog } from "../../components/dialog.js";
import { diffView } from "../../components/diff.js";
import { form, inputField, submitButton } from "../../components/form.js";
import { card, notice, row } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { badge, rich, tag } from "../../components/text.js";
import { toast } from "../../components/toast.js";
import { ApiError, api } from "../../lib/api.js";
import { splitLines } from "../../lib/diff.js";
import { h } from "../../lib/dom.js";
import { count } from "../../lib/format.js";
import { may } from "../../lib/session.js";
import { time } from "../../lib/time.js";
import { authorOf } from "./changes.js";
import { newDraft, storedDraft } from "./draft.js";
import { Editing } from "./editing.js";
import { locate } from "./locate.js";

const ERRORS_SHOWN = 20;

/** @param {Editing} editing */
function errorsOf({ check }) {
  const { error } = check.result;
  return error instanceof ApiError ? error.problems : [];
}

/**
 * @param {Editing} editing
 * @param {(line: string) => boolean} matches
 */
function goToFirst({ draft, editor }, matches) {
  editor.goToLine(Math.max(0, splitLines(draft.text).findIndex(matches)) + 1);
}

/**
 * @param {Editing} editing
 * @param {Api["ProblemLine"][]} errors
 */
function errorList({ editor }, errors) {
  const items = errors.slice(0, ERRORS_SHOWN).map(({ line, key, reason }) => {
    const place = line > 0 && [
      button(`Line ${line}`, () => editor.goToLine(line), { kind: "link" }),
      ": ",
    ];
    return h("li", {}, place, key && [h("code", {}, key), " "], rich(reason));
  });
  const title = h("strong", {}, count(errors.length, "error"));
  return h("div", { role: "alert" }, notice("critical", title, h("ul", {}, items)));
}

/** @param {Editing} editing */
function discardButton(editing) {
  const confirm = () =>
    openDialog({
      title: "Discard your draft?",
      content: h("p", {}, "The editor returns to the active revision. Clients are not affected."),
      action: "Discard",
      danger: true,
      run: () => editing.discard(),
    });
  return button("Discard", confirm);
}

/**
 * @param {Editing} editing
 * @param {Api["Config"]} config
 */
function mergeWith(editing, config) {
  const conflicts = editing.rebase(config);
  goToFirst(editing, (line) => line.startsWith("<<<<<<<"));
  if (conflicts === 0)
    toast(`Merged with revision ${config.revision}. Review the result, then apply it.`);
  else
    toast(
      `${count(conflicts, "conflict")} to resolve: keep the lines that you want, and delete the markers.`,
      "warning",
    );
}

/**
 * @param {Editing} editing
 * @param {NonNullable<Editing["conflict"]>} conflict
 */
function conflictDetails(editing, { config, changes }) {
  const { revision, changed, message } = config;
  const warning = notice(
    "warning",
    h("strong", {}, "The configuration changed while you were editing."),
    h(
      "p",
      {},
      `${authorOf(config)} applied revision ${revision} at ${time(changed)}`,
      message ? `: ${message}` : ".",
    ),
  );
  return [
    h("div", { role: "alert" }, warning),
    diffView("Other change", changes),
    row(
      button("Merge changes", () => mergeWith(editing, config), { kind: "primary" }),
      discardButton(editing),
    ),
  ];
}

/** @param {Editing} editing */
function applyForm(editing) {
  const errors = errorsOf(editing);
  return form(
    // It is hidden instead of removed, so that the description survives a merge.
    {
      submit: (data) => editing.apply(data),
      "data-key": "apply",
      hidden: editing.conflict !== null,
    },
    errors.length > 0 ? errorList(editing, errors) : editing.check.render(),
    inputField("Change description", { name: "message", maxlength: 1000 }),
    h(
      "div",
      { class: "row", "data-key": "buttons" },
      submitButton("Apply"),
      discardButton(editing),
    ),
  );
}

/** @param {Editing} editing */
function preview(editing) {
  const { changes, conflict, draft, isStored } = editing;
  if (changes.length === 0) {
    const title = draft.base.revision === 0 ? "No configuration" : "No changes";
    const text = "Edit the file to see the effect on clients before you apply it.";
    return emptyState(title, { icon: "configuration", text });
  }
  return [
    !isStored &&
      notice("warning", "This draft is too large to save. It is lost if you leave this page."),
    diffView("Your change", changes),
    applyForm(editing),
    conflict && conflictDetails(editing, conflict),
  ];
}

/** @param {Editing} editing */
function layout(editing) {
  const readonly = !may("admin");
  const editor = editing.editor.render({
    label: "network.toml",
    errorLines: errorsOf(editing).map(({ line }) => line),
    readonly,
  });
  const state = readonly ? tag("Read-only") : editing.changes.length > 0 && badge("info", "Draft");
  return h(
    "div",
    { class: "editor-layout" },
    card({ title: "network.toml", actions: [state, editing.editor.partPicker()] }, editor),
    !readonly && card({ title: "Preview" }, preview(editing)),
  );
}

/**
 * Scrolls to the subnet, prefix pool or reservation that the URL names, once the editor is drawn.
 * @param {View} view
 * @param {Editing} editing
 */
function reveal({ params, signal }, { draft, editor }) {
  const prefix = params.get("prefix");
  if (!prefix) return;
  const target = { prefix, vpn: params.get("vpn"), reserved: params.get("reserved") };
  setTimeout(() => signal.aborted || editor.goToLine(locate(splitLines(draft.text), target)));
}

/** @param {View} view */
export function editorTab(view) {
  /** @type {import("../../lib/resource.js").Resource<Editing>} */
  const resource = view.load(async (signal) => {
    const active = await api.get("/v1/config", { signal });
    const editing =
      resource.data ??
      new Editing(view, storedDraft() ?? newDraft(active), () => resource.reload());
    if (!resource.data) reveal(view, editing);
    editing.observe(active);
    return editing;
  });
  return () => whenLoaded(resource, (editing) => layout(editing));
}
