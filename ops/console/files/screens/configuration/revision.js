// One revision: what it changed, and the rollback to it.

import { button } from "../../components/button.js";
import { withRulesCaveat } from "../../components/change-preview.js";
import { compare, diffView } from "../../components/diff.js";
import { card, facts } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { timestamp } from "../../components/text.js";
import { api, optional } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { setParams } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { zonedTime } from "../../lib/time.js";
import { confirmChange, etagOf } from "./changes.js";

/**
 * @param {number} wanted 0 for the active revision
 * @param {AbortSignal} signal
 */
async function load(wanted, signal) {
  /** @param {number} [revision] */
  const get = (revision) => api.get("/v1/config", { query: { revision }, signal });
  const [active, chosen] = await Promise.all([get(), wanted ? get(wanted) : null]);
  const config = chosen ?? active;
  const previous = config.revision > 1 ? await optional(get(config.revision - 1)) : { source: "" };
  return {
    config,
    activeRevision: active.revision,
    changes: previous && compare(previous.source, config.source),
    laterChanges: config.revision < active.revision && compare(config.source, active.source),
  };
}

/**
 * @param {Api["Config"]} target
 * @param {AbortSignal} signal
 */
async function rollBack({ revision, source }, signal) {
  const active = await api.get("/v1/config", { signal });
  const request = { json: { revision }, ifMatch: etagOf(active) };
  /** @type {import("../../components/change-check.js").Change} */
  const change = (query) =>
    api.post("/v1/config/rollback", { ...request, query }).then(withRulesCaveat);
  await confirmChange(change, {
    title: `Roll back to revision ${revision}?`,
    action: "Roll back",
    content: [
      h("p", {}, "This creates a new revision with the following changes."),
      diffView("Rollback changes", compare(active.source, source)),
    ],
  });
}

/**
 * @param {Awaited<ReturnType<typeof load>>} revision
 * @param {AbortSignal} signal
 */
function revisionCard({ config, changes, laterChanges }, signal) {
  const actions =
    laterChanges &&
    may("admin") &&
    button("Roll back", () => rollBack(config, signal), { kind: "danger", small: true });
  return card(
    { title: `Revision ${config.revision}`, actions },
    facts([
      ["Description", config.message],
      ["Author", config.caller],
      ["Applied", timestamp(config.changed, zonedTime)],
    ]),
    h("h3", {}, "Changes"),
    changes
      ? diffView("Changes", changes)
      : h("p", { class: "muted" }, "The previous revision was pruned."),
    laterChanges && [h("h3", {}, "Later changes"), diffView("Later changes", laterChanges)],
  );
}

/**
 * Shows the revision that the URL names, or else the active one.
 * @param {View} view
 */
export function revisionDetails(view) {
  const resource = view.load((signal) => load(Number(view.params.get("revision")), signal));
  return {
    activeRevision: () => resource.data?.activeRevision,
    /** @param {number} revision */
    async select(revision) {
      setParams({ revision });
      await resource.reload();
      // On a phone, the details are below the list.
      document.getElementById("revision")?.focus();
    },
    render() {
      if (resource.data?.config.revision === 0) return null;
      const content = whenLoaded(resource, (revision) => revisionCard(revision, view.signal));
      return h("div", { id: "revision", class: "stack", tabindex: -1 }, content);
    },
  };
}
