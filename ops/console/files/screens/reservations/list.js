// The Reservations screen.

import { button } from "../../components/button.js";
import { card, pageHeader } from "../../components/layout.js";
import { emptyState } from "../../components/states.js";
import { toast } from "../../components/toast.js";
import { h } from "../../lib/dom.js";
import { number } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { hasRole } from "../../lib/session.js";
import { deleteHosts, editHosts } from "./bulk.js";
import { BATCH_SIZE } from "./host.js";
import { loadPermissions } from "./requests.js";
import { HostSelection } from "./selection.js";
import { COLUMNS, KINDS, SOURCE_FILTER, ofHost, reservationList } from "./table.js";

/** @import { Host } from "./host.js" */

const POLL_SECONDS = 60;

const pageActions = () => [
  button("Import", href("import")),
  button("Add reservation", href("reservation"), { kind: "primary", icon: "add" }),
];

const empty = () =>
  emptyState("No reservations", {
    icon: "reservations",
    text: "A reservation assigns a fixed address, options or a boot file to a client, or blocks it.",
  });

/**
 * @param {HostSelection} selection
 * @param {() => Promise<void>} selectAll
 */
function selectionBar(selection, selectAll) {
  const { hosts } = selection;
  const clear = () => selection.replace([]);
  /** @param {(hosts: Host[]) => Promise<boolean>} action */
  const run = async (action) => {
    if (await action(hosts)) clear();
  };
  const options = { small: true, disabled: hosts.length === 0 };
  return h(
    "div",
    { class: "row" },
    button("Edit", () => run(editHosts), options),
    button("Delete", () => run(deleteHosts), { ...options, kind: "danger" }),
    h("span", { class: "muted", role: "status" }, `${number(hosts.length)} selected`),
    button("Select all", selectAll, { kind: "link" }),
    hosts.length > 0 && button("Clear", clear, { kind: "link" }),
  );
}

/** @param {View} view */
export default function reservationsScreen(view) {
  const canChange = hasRole("operate");
  const permissions = view.load(loadPermissions);
  /** @param {Api["ListedReservation"][]} rows */
  const permitted = (rows = []) =>
    rows
      .filter(({ source, host }) => source === "database" && permissions.data?.(host))
      .map(({ host }) => host);
  /** @type {HostSelection} */
  const selection = new HostSelection(() => permitted(list.page.data?.items), view.redraw);
  const list = reservationList(view, {
    columns: [...(canChange ? [ofHost(selection.column)] : []), ...COLUMNS],
    filters: [
      { name: "kind", label: "Type", choices: [["", "All types"], ...KINDS] },
      SOURCE_FILTER,
    ],
    seconds: POLL_SECONDS,
    empty,
  });

  async function selectAll() {
    const { items, next } = await list.firstMatches(BATCH_SIZE, { source: "database" });
    selection.replace(permitted(items));
    if (next)
      toast(`Only the first ${number(BATCH_SIZE)} reservations can be changed at once.`, "warning");
  }

  view.show(() => {
    const hasDatabase = (view.params.get("source") || "database") === "database";
    const hasBar = canChange && hasDatabase && Boolean(list.page.data?.items.length);
    return [
      pageHeader("Reservations", { actions: canChange && pageActions() }),
      card({}, list.render(hasBar && selectionBar(selection, selectAll))),
    ];
  });
}
