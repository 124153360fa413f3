import { button } from "../../components/button.js";
import { card, pageHeader, tabs } from "../../components/layout.js";
import { emptyState } from "../../components/states.js";
import { tag } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { status } from "../../lib/status.js";
import { classForm } from "./class-form.js";
import { classesTab } from "./classes.js";
import { editorTab } from "./editor.js";
import { tabHref } from "./links.js";
import { optionForm } from "./option-form.js";
import { optionsTab } from "./options.js";
import { revisionsTab } from "./revisions.js";

const TABS = [
  { name: "options", text: "Global options", open: optionsTab },
  { name: "classes", text: "Classes", open: classesTab },
  { name: "editor", text: "Editor", open: editorTab },
  { name: "revisions", text: "Revisions", open: revisionsTab },
];

function noCluster() {
  const text = "Create or join a cluster before you configure it.";
  const actions = button("Open cluster", href("cluster"), { kind: "primary" });
  return card({ key: "no-cluster" }, emptyState("No cluster", { icon: "cluster", text, actions }));
}

/** @param {View} view */
export default function (view) {
  const { params } = view;
  if (params.has("option")) return optionForm(view);
  if (params.has("class")) return classForm(view);

  const wanted = params.get("tab") ?? (may("admin") ? "editor" : "options");
  const current = TABS.find(({ name }) => name === wanted) ?? TABS[0];
  const links = TABS.map(({ name, text }) => ({
    text,
    href: tabHref(name),
    isCurrent: name === current.name,
  }));
  const drawTab = current.open(view);
  view.followStatus();
  view.show(() => {
    const state = status.data?.cluster;
    const badges = state?.config_revision ? tag(`Revision ${state.config_revision}`) : null;
    const header = pageHeader("Configuration", { badges });
    return [
      header,
      state && !state.cluster ? noCluster() : [tabs("Configuration", links), drawTab()],
    ];
  });
}
