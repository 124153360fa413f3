// The pools that run out first.

import { valueOf } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { link } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { href, subnetHref } from "../../lib/location.js";
import { AVAILABLE, NAME, PREFIX, USED } from "../subnets/columns.js";

const POOLS = 10;
const POLL_SECONDS = 10;

/**
 * Returns the function that draws the card.
 * @param {View} view
 */
export function poolsCard(view) {
  const label = "Pool utilization";
  let text = "";
  let hasFilter = false;
  const pools = view.load(
    (signal) =>
      api.get("/v1/utilization", { query: { sort: "exhaustion", limit: POOLS, text }, signal }),
    POLL_SECONDS,
  );

  /** @param {Event} event */
  function oninput(event) {
    text = valueOf(event);
    pools.reload();
  }

  /** @param {Api["UtilizationPage"]} page */
  const rows = ({ items }) =>
    items.length
      ? table(items, { label, columns: [NAME, PREFIX, USED, AVAILABLE], rowKey: subnetHref })
      : emptyState(text ? "No matches" : "No pools yet");

  return () => {
    hasFilter ||= Boolean(pools.data?.next);
    const filter =
      hasFilter &&
      h("input", {
        type: "search",
        class: "small",
        "aria-label": "Filter pools",
        placeholder: "Filter",
        oninput,
      });
    return card(
      { title: label, actions: [filter, link(href("subnets"), "All subnets")] },
      whenLoaded(pools, rows),
    );
  };
}
