// Opens the form for a new or existing subnet or prefix pool, if the user may change it.

import { button } from "../../components/button.js";
import { href } from "../../lib/location.js";
import { hasRole, session } from "../../lib/session.js";
import { status } from "../../lib/status.js";
import { Draft } from "./draft.js";
import { SubnetForm } from "./form.js";
import { mayEdit } from "./kinds.js";
import { unavailablePage, whenFound } from "./page-states.js";
import { findSubnet, loadEntry } from "./requests.js";

const USUAL_DELEGATED_LENGTH = 56;

/**
 * @param {URLSearchParams} params
 * @param {AbortSignal} signal
 */
async function loadDraft(params, signal) {
  if (params.has("prefix") || params.has("pool")) {
    const subnet = await findSubnet(params, signal);
    return subnet && new Draft(subnet, await loadEntry(subnet, signal));
  }
  if (params.get("kind") === "prefix_pool")
    return new Draft({ kind: "prefix_pool" }, { prefix: "", length: USUAL_DELEGATED_LENGTH });
  const labels = session.label ? [session.label] : undefined;
  return new Draft({ kind: "subnet4" }, { prefix: "", labels });
}

function notPermitted() {
  const reason = hasRole("network")
    ? `You can only change subnets with the label ${session.label}`
    : "Changing subnets requires the network role";
  return unavailablePage("Not permitted", reason);
}

const noCluster = () =>
  unavailablePage("Add subnet", "This member is not in a cluster yet", {
    text: "Create or join a cluster first.",
    actions: button("Set up cluster", href("cluster"), { kind: "primary" }),
  });

/** @param {View} view */
export default function editSubnet(view) {
  const { params } = view;
  const resource = view.load((signal) => loadDraft(params, signal));
  /** @type {SubnetForm | undefined} */
  let form;

  /** @param {Draft} draft */
  function draw(draft) {
    if (!mayEdit({ kind: draft.kind, labels: draft.base.labels })) return notPermitted();
    if (status.data?.cluster.members.length === 0) return noCluster();
    // The form keeps the version that it started from, so that conflicts are detected.
    form ??= new SubnetForm(view, draft);
    return form.render();
  }

  view.followStatus();
  view.show(() => whenFound(resource, draw));
}
