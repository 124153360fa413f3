// The results of the search field in the header.

import { button } from "../../components/button.js";
import { card, columns, facts, pageHeader } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { byId } from "../../lib/dom.js";
import { href } from "../../lib/location.js";
import { isActive } from "../leases/model.js";
import { diagnosis } from "./diagnosis.js";
import { destinationOf, findMatches } from "./matches.js";
import { recentSearches, rememberSearch } from "./recent.js";
import { resultCards, summaryOf } from "./results.js";

/** @type {Array<[string, string]>} */
const SEARCH_TERMS = [
  ["Address", "IP address, prefix, or address in a delegated prefix"],
  ["Client", "MAC address, DUID, client ID or hostname, or part of one"],
  ["Line", "Circuit ID, remote ID or subscriber ID"],
  ["Vendor", "Name or vendor class (option 60)"],
  ["Subnet", "Name, label or VLAN, such as “vlan 204”"],
];

/** @param {View} view */
function showHelp(view) {
  view.show(() => [
    pageHeader("Search", {
      subtitle: "Press Ctrl+K to search from any page.",
      actions: button("View unserved clients", href("unserved")),
    }),
    columns(card({ title: "Search terms" }, facts(SEARCH_TERMS)), recentSearches(view)),
  ]);
  byId("search").focus();
}

/**
 * @param {View} view
 * @param {string} text
 * @param {import("./matches.js").Matches} matches
 * @returns {() => Child}
 */
function resultsOf(view, text, matches) {
  const { address, leases, scan, subnets } = matches;
  const hasMatches = summaryOf(matches) !== "";
  if (address && !hasMatches)
    return () =>
      card(
        {},
        emptyState("No results", { icon: "search", text: `No subnet overlaps ${address}.` }),
      );
  const mayBeUnserved = !address && !subnets.total && (scan || !leases.some(isActive));
  const drawDiagnosis = mayBeUnserved ? diagnosis(view, text, hasMatches) : null;
  const drawLists = resultCards(view, text, matches);
  return () => [drawLists(), drawDiagnosis?.()];
}

/** @param {View} view */
export default function searchScreen(view) {
  const text = view.params.get("q")?.trim();
  if (!text) return showHelp(view);

  /** @type {(() => Child) | undefined} */
  let drawResults;
  const summary = view.load(async (signal) => {
    const matches = await findMatches(text, signal);
    const destination = destinationOf(matches);
    const result = summaryOf(matches) || "No lease";
    rememberSearch(text, destination?.name ?? result);
    if (destination) {
      location.replace(destination.href);
      return undefined;
    }
    // The lists reload themselves, so they are created only once.
    drawResults ??= resultsOf(view, text, matches);
    return result;
  });
  view.show(() => [
    pageHeader(`Results for “${text}”`, { subtitle: summary.data }),
    whenLoaded(summary, () => drawResults?.()),
  ]);
}
