// The changes to a reservation, with rollback.

import { button } from "../../components/button.js";
import { openDialog } from "../../components/dialog.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { lines, muted, timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { navigate } from "../../lib/location.js";
import { localPage } from "../../lib/paging.js";
import { dateTime, isoTime } from "../../lib/time.js";
import { hostHref, nameOf } from "./host.js";
import { reportChange } from "./outcome.js";
import { loadHost } from "./requests.js";
import { describeChanges } from "./settings.js";

/** @import { Host } from "./host.js" */
/** @typedef {Api["HostRevisionEntry"] & {isCurrent: boolean}} Revision */
/** @typedef {import("../../components/table.js").Column<Revision>} Column */

const LARGEST_PAGE = 1000;

/** @param {Revision} revision */
function changesOf({ before, after }) {
  if (before && after) return describeChanges(before, after);
  return [after ? "Added" : "Deleted"];
}

/** @type {Column[]} */
const COLUMNS = [
  { title: "Revision", sort: "revision", value: ({ revision }) => revision },
  {
    title: "Time",
    value: ({ changed }) => isoTime(changed),
    cell: ({ changed }) => timestamp(changed, dateTime),
  },
  { title: "User", sort: "user", value: ({ caller }) => caller },
  {
    title: "Change",
    value: (item) => changesOf(item).join("; "),
    cell: (item) => lines([...changesOf(item), item.message && muted(item.message)]),
  },
];

/**
 * @param {number} revision
 * @param {Host} host as it was in that revision
 */
async function rollBack(revision, host) {
  const name = nameOf(host);
  const changes = describeChanges((await loadHost(name)) ?? { name }, host);
  await openDialog({
    title: `Roll back to revision ${revision}?`,
    content: [
      h(
        "ul",
        {},
        changes.map((change) => h("li", {}, change)),
      ),
      h(
        "p",
        {},
        "The client gets these settings with its next request. You can undo the rollback.",
      ),
    ],
    action: "Roll back",
    run: async () => {
      const outcome = await api.post("/v1/hosts/{name}/rollback", {
        path: { name },
        json: { revision },
      });
      reportChange(`Rolled back ${name} to revision ${revision}.`, [host], outcome);
      navigate(hostHref(host));
    },
  });
}

/**
 * @param {string} name
 * @param {AbortSignal} signal
 */
async function loadRevisions(name, signal) {
  /** @type {Api["HostRevisionEntry"][]} */
  const items = [];
  for (let hasMore = true; hasMore;) {
    const query = { after: items.at(-1)?.revision, limit: LARGEST_PAGE };
    const page = await api.get("/v1/hosts/{name}/history", { path: { name }, query, signal });
    items.push(...page.items);
    hasMore = Boolean(page.next);
  }
  return items.map((item, index) => ({ ...item, isCurrent: index === 0 }));
}

/**
 * @param {View} view
 * @param {string} name
 * @param {(host: Host) => boolean} mayRestore
 */
export function historyList(view, name, mayRestore) {
  /** @param {Revision} item */
  function action({ revision, after, isCurrent }) {
    if (!after || isCurrent || !mayRestore(after)) return null;
    const label = `Roll back to revision ${revision}`;
    return button("Roll back", () => rollBack(revision, after), { small: true, label });
  }
  return new List(view, {
    label: "History",
    key: "history",
    stacked: true,
    columns: [...COLUMNS, { title: "Actions", actions: true, cell: action }],
    rowKey: ({ revision }) => revision,
    load: async (query, _filters, signal) =>
      localPage(await loadRevisions(name, signal), COLUMNS, query),
    empty: () => emptyState("No recorded changes"),
  });
}
