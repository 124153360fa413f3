/* History: every revision of the configuration, and the way back. */

import { call, get, may, path } from "./api.js";
import { effectText } from "./deeds.js";
import { diff, showDiff } from "./diff.js";
import { ask, done, h, show } from "./dom.js";
import { listOf, timeColumn } from "./list.js";
import { tabs } from "./network.js";

/** Revisions that are read in one call. */
const PAGE = 10_000;

const source = async (revision, view) => revision ? (await get(path("v1/config", { revision }), view)).source : "";

export async function history(view) {
  view.title("History of the network");
  const after = view.parameters.get("after");
  const [page, inForce] = await Promise.all([get(path("v1/config/history", { limit: PAGE, after }), view), get("v1/config", { ...view, withTag: true })]);
  const chosen = Number(view.parameters.get("revision")) || page.items[0]?.revision;
  const newest = inForce.answer.revision;
  const link = item => h("a", { href: `#${path("history", { ...Object.fromEntries(new URLSearchParams(location.hash.split("?")[1])), revision: item.revision })}`, "aria-current": item.revision === chosen && "true" }, item.revision);
  const columns = [{ head: "Revision", value: item => item.revision, cell: item => item.revision === chosen ? h("b", { class: "hit" }, link(item)) : link(item) },
    { head: "Message", classes: "any", value: item => item.message }, { head: "Who", classes: "wide", value: item => item.caller.replace(/ at .*/, "") }, timeColumn("When", item => item.changed, { classes: "n" })];
  const details = h("div", { class: "note" });
  show(view.region, h("div", { class: "head" }, h("div", {}, h("h1", {}, "Network"), h("p", {}, "Revisions are kept for a year. Going back makes a new revision, and shows first what it does to clients."))),
    tabs("history"),
    page.items.length ? h("div", { class: "two" }, h("div", {}, listOf({ label: "Revisions", key: "revisions", columns, size: 30 }, page.items),
      page.next && h("p", { class: "after" }, h("a", { class: "button", href: `#${path("history", { after: page.next })}` }, "Earlier ones"))), details)
      : h("p", { class: "soft" }, "There is no revision yet."));
  if (chosen) await showRevision(details, chosen, newest, inForce.tag, view);
}

async function showRevision(details, revision, newest, tag, view) {
  const [before, after, present] = await Promise.all([source(revision - 1, view).catch(() => null), source(revision, view), revision === newest ? null : source(newest, view)]);
  const changed = before == null ? null : diff(before, after);
  const back = present != null && diff(present, after);
  const rollback = dry_run => call("POST", path("v1/config/rollback", { dry_run }), { json: { revision }, match: tag, signal: view.signal });
  const goBack = async () => {
    try {
      const { effect } = await rollback(true);
      const isYes = await ask({ question: `Go back to revision ${revision}?`, text: [effectText(effect), h("p", {}, `This becomes revision ${newest + 1}.`)], deed: `Go back to ${revision}` });
      if (!isYes) return;
      const outcome = await rollback(null);
      location.hash = "network";
      addEventListener("hashchange", () => done(`Revision ${outcome.revision} is active: it has the text of ${revision}.`), { once: true });
    } catch (error) {
      done(h("b", { class: "bad" }, "Not done. "), error.message);
    }
  };
  show(details, h("h2", {}, `What revision ${revision} changed`),
    changed == null ? h("p", {}, "The revision before it is not kept any more.") : changed.length ? showDiff(changed, "What it changed") : h("p", {}, "No line."),
    back && [h("h2", {}, `From ${newest} back to ${revision}`), back.length ? showDiff(back, "What going back changes") : h("p", {}, "The text is the same."),
      may("admin") && back.length > 0 && h("button", { onclick: goBack }, `Go back to ${revision}…`)]);
}
