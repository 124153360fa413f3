// The Events screen.

import { pageHeader, tabs } from "../../components/layout.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { auditTab } from "./audit.js";
import { clusterEventsTab } from "./cluster-events.js";

/** @param {View} view */
export default function (view) {
  const isAudit = may("admin") && view.params.get("tab") === "audit";
  const drawTab = isAudit ? auditTab(view) : clusterEventsTab(view);
  const links = [
    { text: "Cluster events", href: href("events"), isCurrent: !isAudit },
    { text: "Audit trail", href: href("events", { tab: "audit" }), isCurrent: isAudit },
  ];
  view.show(() => [pageHeader("Events"), may("admin") && tabs("Events", links), drawTab()]);
}
