// The cluster events that can explain a change in a chart.

/** @import { Annotation } from "../../components/chart.js" */

/** @type {Array<Pick<Annotation, "name" | "tone"> & {kinds: string[]}>} */
const CATEGORIES = [
  { name: "Failover", tone: "critical", kinds: ["member_lost", "partner_down"] },
  { name: "Recovery", tone: "good", kinds: ["member_back", "quorum_restored", "restored"] },
  {
    name: "Maintenance",
    tone: "warning",
    kinds: ["member_stopped", "drain_started", "drain_ended", "drain_suspended"],
  },
  { name: "Configuration change", tone: "neutral", kinds: ["config_changed"] },
];

/** @param {import("./event-log.js").Entry} entry */
function textOf({ kind, revision, member_name, title }) {
  if (kind === "config_changed") return `Revision ${revision} applied`;
  return member_name ? `${member_name}: ${title}` : title;
}

/**
 * @param {import("./event-log.js").Entry[]} [entries] newest first
 * @returns {Annotation[]}
 */
export const annotationsOf = (entries = []) =>
  entries.toReversed().flatMap((entry) => {
    const kind = entry.restored ? "restored" : entry.kind;
    const category = CATEGORIES.find(({ kinds }) => kinds.includes(kind));
    if (!category) return [];
    return { at: entry.at, name: category.name, tone: category.tone, text: textOf(entry) };
  });
