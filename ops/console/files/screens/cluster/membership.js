import { button } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { rich } from "../../components/text.js";
import { href } from "../../lib/location.js";
import { status } from "../../lib/status.js";

/**
 * Draws content that exists only once this member belongs to a cluster.
 * @param {(cluster: Api["Cluster"]) => Child} draw
 */
export const whenInCluster = (draw) =>
  whenLoaded(status, ({ cluster, verdict }) => {
    if (cluster.cluster && cluster.members.length > 0) return draw(cluster);
    const text = rich(verdict.items[0]?.advice ?? verdict.headline);
    const actions = button("Open dashboard", href("dashboard"));
    return card({}, emptyState("No cluster yet", { icon: "cluster", text, actions }));
  });
