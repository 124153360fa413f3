// Opens the screen that the URL names.

import { button } from "../components/button.js";
import { closeDialogs } from "../components/dialog.js";
import { card, pageHeader } from "../components/layout.js";
import { emptyState } from "../components/states.js";
import { byId, h } from "../lib/dom.js";
import { currentLocation, href } from "../lib/location.js";
import { View } from "../lib/view.js";
import { ROUTES, redirectOf } from "./routes.js";

let visit = new AbortController();

/** Ends the current screen, and returns an empty view for the next one. */
export function newView() {
  visit.abort();
  visit = new AbortController();
  closeDialogs();
  const region = h("div", { id: "view", "aria-busy": "true" });
  byId("view").replaceWith(region);
  scrollTo(0, 0);
  return new View(region, visit.signal);
}

/** @param {View} view */
function notFound(view) {
  const actions = () => button("Open dashboard", href("dashboard"), { kind: "primary" });
  view.show(() => [
    pageHeader("Page not found"),
    card({}, emptyState("This page does not exist", { actions: actions() })),
  ]);
}

/** @param {View} view */
function unavailable(view) {
  const text = "The member is not responding, or it was upgraded.";
  const actions = () => button("Reload", () => location.reload(), { kind: "primary" });
  view.show(() => [
    pageHeader("Page unavailable"),
    card({}, emptyState("Could not load this page", { text, actions: actions() })),
  ]);
}

export async function openScreen() {
  const target = redirectOf(currentLocation());
  if (target) history.replaceState(null, "", target);
  const view = newView();
  const route = ROUTES.get(currentLocation().screen);
  if (!route) return notFound(view);
  const module = await route.load().catch(reportError);
  if (!view.signal.aborted) (module?.default ?? unavailable)(view);
}

/** Loads the other screens ahead of time, so that they open at once, even during an outage. */
export async function preloadScreens() {
  try {
    for (const route of ROUTES.values()) await route.load();
  } catch {
    // The member is not responding. The remaining screens load when they are opened.
  }
}
