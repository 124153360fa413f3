// Adds, shows or edits one reservation.

import { button } from "../../components/button.js";
import { card, facts, notice, pageHeader } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { badge } from "../../components/text.js";
import { href, navigate } from "../../lib/location.js";
import { hasRole, session } from "../../lib/session.js";
import { deleteHosts } from "./bulk.js";
import { HostForm } from "./form.js";
import { offerToFree } from "./held.js";
import { historyList } from "./history.js";
import { hostFor, withAddress, withSubnet } from "./host.js";
import { devicesOf, replaceDevice } from "./replace-device.js";
import { loadHost, loadPermissions } from "./requests.js";
import { SETTINGS, settingText } from "./settings.js";

/** @import { Host } from "./host.js" */

/** Clients send names such as "Zoë's phone", which cannot be assigned as a hostname. */
const DNS_LABEL = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i;

/** @type {[string, string]} */
const BACK = ["Reservations", href("reservations")];

/** @param {URLSearchParams} params */
function prefilledHost(params) {
  const { ip, subnet, hostname = "", blocked, ...client } = Object.fromEntries(params);
  /** @type {Host} */
  const host = {
    ...hostFor(client),
    name: hostname,
    hostname: DNS_LABEL.test(hostname) ? hostname : null,
    blocked: blocked === "yes",
  };
  const restricted = subnet ? withSubnet(host, subnet) : host;
  return ip ? withAddress(restricted, ip) : restricted;
}

/** @param {View} view */
function showNew(view) {
  const editor = hasRole("operate") ? new HostForm(view, prefilledHost(view.params)) : null;
  view.show(() => [
    pageHeader("Add reservation", { back: BACK }),
    editor?.render() ?? notice("info", "Adding a reservation requires the operate role."),
  ]);
}

/** @param {Host} host */
function settingsCard(host) {
  const settings = Object.values(SETTINGS);
  return card(
    { title: "Settings" },
    facts(settings.map((it) => [it.label, settingText(it, host)])),
  );
}

/** @param {Host} host */
function readOnlySettings(host) {
  if (host.radius) return radiusSettings(host);
  const { label } = session;
  return [
    label &&
      notice(
        "info",
        `You can only change reservations that are restricted to a subnet with the label ${label}.`,
      ),
    settingsCard(host),
  ];
}

/** @param {Host} host */
function radiusSettings(host) {
  const text = "This host comes from RADIUS. To change it, edit the RADIUS database.";
  return [
    notice("info", text),
    (host.radius?.ignored ?? []).map((part) => notice("warning", `Not used: ${part}.`)),
    settingsCard(host),
  ];
}

function notFound() {
  const text = "If it was deleted, it can be restored from its history.";
  return card({}, emptyState("Reservation not found", { icon: "reservations", text }));
}

/**
 * @param {View} view
 * @param {Host} host
 */
function actionsFor(view, host) {
  async function replace() {
    if (await replaceDevice(host)) navigate(location.hash);
  }
  async function remove() {
    if (!(await deleteHosts([host]))) return;
    await offerToFree(host);
    if (!view.signal.aborted) navigate(href("reservations"));
  }
  return [
    devicesOf(host).length > 0 && button("Replace device", replace),
    button("Delete", remove, { kind: "danger" }),
  ];
}

/**
 * @param {View} view
 * @param {string} name
 */
function showExisting(view, name) {
  /** @type {HostForm | undefined} */
  let editor;
  const stored = view.load(async (signal) => {
    const [host, mayChange] = await Promise.all([loadHost(name, signal), loadPermissions(signal)]);
    // The form is created once, so that reloading cannot replace the version that is being edited.
    if (host && mayChange(host)) editor ??= new HostForm(view, host);
    return { host, mayChange };
  });
  const revisions = historyList(view, name, (old) => {
    const { data } = stored;
    return data !== undefined && [old, data.host ?? old].every(data.mayChange);
  });

  view.show(() => {
    const host = stored.data?.host;
    const badges = host?.blocked && badge("critical", "Blocked");
    return [
      pageHeader(name, { back: BACK, badges, actions: editor && host && actionsFor(view, host) }),
      whenLoaded(stored, () => [
        editor?.render() ?? (host ? readOnlySettings(host) : notFound()),
        card({ title: "History" }, revisions.render()),
      ]),
    ];
  });
}

/** @param {View} view */
export default function reservationScreen(view) {
  const name = view.params.get("name");
  if (name) showExisting(view, name);
  else showNew(view);
}
