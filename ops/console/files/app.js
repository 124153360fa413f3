// Starts the console: signs the user in, and keeps the frame around the screens up to date.

import { pageHeader } from "./components/layout.js";
import { errorNotice } from "./components/states.js";
import { clearOutdatedToast, clearToast } from "./components/toast.js";
import { api } from "./lib/api.js";
import { byId, render } from "./lib/dom.js";
import { currentLocation } from "./lib/location.js";
import { preference } from "./lib/preferences.js";
import { session, setSession } from "./lib/session.js";
import { staleSince, watchStatus } from "./lib/status.js";
import { banners, watchConsoles } from "./shell/banners.js";
import { newView, openScreen, preloadScreens } from "./shell/router.js";
import { sidebar } from "./shell/sidebar.js";
import { signInFromUrl, signInScreen } from "./shell/sign-in.js";
import { topbar } from "./shell/topbar.js";

const RETRY_MS = 2000;
const PRELOAD_DELAY_MS = 1000;

let polling = new AbortController();
let isMenuOpen = false;

const searchField = () => /** @type {HTMLInputElement} */ (byId("search"));

function toggleMenu() {
  isMenuOpen = !isMenuOpen;
  drawFrame();
}

function drawFrame() {
  const isSignedIn = Boolean(session.name);
  document.documentElement.style.colorScheme = preference("theme");
  document.body.classList.toggle("signed-in", isSignedIn);
  document.body.classList.toggle("stale", isSignedIn && staleSince !== null);
  render(byId("sidebar"), isSignedIn && sidebar(isMenuOpen, toggleMenu));
  render(byId("topbar"), isSignedIn && topbar());
  render(byId("banners"), isSignedIn && banners());
}

function showLocation() {
  openScreen();
  isMenuOpen = false;
  drawFrame();
  const { screen, params } = currentLocation();
  searchField().value = (screen === "search" && params.get("q")) || "";
}

async function start() {
  polling.abort();
  polling = new AbortController();
  setSession({ ...session, name: null });
  const view = newView();
  clearToast();
  drawFrame();
  const failure = await signInFromUrl().catch((error) => error);
  try {
    setSession(await api.get("/sign-in"));
  } catch (error) {
    view.show(() => [pageHeader("Connecting"), errorNotice("Could not connect. Retrying.", error)]);
    setTimeout(start, RETRY_MS);
    return;
  }
  if (!session.name) return signInScreen(view, failure, start);
  watchStatus(polling.signal);
  watchConsoles(polling.signal);
  showLocation();
}

addEventListener("hashchange", () => {
  if (currentLocation().screen === "link") return start();
  if (!session.name) return;
  byId("main").focus({ preventScroll: true });
  clearOutdatedToast();
  showLocation();
});
addEventListener("keydown", (event) => {
  if (!session.name || event.key !== "k" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  searchField().focus();
  searchField().select();
});
addEventListener("session-ended", () => session.name && start());
addEventListener("status-changed", drawFrame);
addEventListener("preferences-changed", drawFrame);
byId("skip").onclick = () => byId("main").focus();

await start();
setTimeout(preloadScreens, PRELOAD_DELAY_MS);
