// The Cluster screen.

import { button } from "../../components/button.js";
import { pageHeader, tabs } from "../../components/layout.js";
import { number } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { status } from "../../lib/status.js";
import { declarePartnerDown, needsPartnerDown } from "./actions.js";
import { hasQuorum } from "./columns.js";
import { conflictsTab } from "./conflicts.js";
import { holdsTab } from "./holds.js";
import { whenInCluster } from "./membership.js";
import { overviewTab } from "./overview.js";

/**
 * Starts loading a tab's data, and returns the function that draws it.
 * @typedef {(view: View) => (cluster: Api["Cluster"]) => Child} Tab
 */

/** @type {Array<{name?: string, title: (cluster: Api["Cluster"]) => string, open: Tab}>} */
const TABS = [
  { title: () => "Overview", open: overviewTab },
  { name: "held", title: () => "Held addresses", open: holdsTab },
  {
    name: "conflicts",
    title: ({ conflicts }) => `Conflicts (${number(conflicts)})`,
    open: conflictsTab,
  },
];

function mainAction() {
  const cluster = status.data?.cluster;
  if (!cluster?.cluster || !may("admin")) return null;
  if (hasQuorum(cluster))
    return button("Add member", href("replace"), { kind: "primary", icon: "add" });
  return (
    needsPartnerDown(cluster) &&
    button("Declare partner-down", declarePartnerDown, { kind: "danger" })
  );
}

/** @param {View} view */
export default function (view) {
  const current = TABS.find(({ name }) => name === view.params.get("tab")) ?? TABS[0];
  const drawTab = current.open(view);
  /** @param {Api["Cluster"]} cluster */
  const links = (cluster) =>
    TABS.map((tab) => ({
      text: tab.title(cluster),
      href: href("cluster", { tab: tab.name }),
      isCurrent: tab === current,
    }));
  view.followStatus();
  view.show(() => [
    pageHeader("Cluster", { actions: mainAction() }),
    whenInCluster((cluster) => [tabs("Cluster", links(cluster)), drawTab(cluster)]),
  ]);
}
