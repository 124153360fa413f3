// The history of the configuration.

import { button } from "../../components/button.js";
import { card, columns, row } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { localPage } from "../../lib/paging.js";
import { isoTime, shortTime } from "../../lib/time.js";
import { authorOf } from "./changes.js";
import { revisionDetails } from "./revision.js";

/** @typedef {Api["ConfigRevisionEntry"]} Revision */
/** @typedef {import("../../components/table.js").Column<Revision>} Column */

const REQUEST_LIMIT = 10_000;

/**
 * @param {ReturnType<typeof revisionDetails>} details
 * @returns {Column[]}
 */
function revisionColumns({ select, activeRevision }) {
  /** @param {Revision} entry */
  const numberCell = ({ revision }) =>
    row(
      button(`#${revision}`, () => select(revision), {
        kind: "link",
        label: `Revision #${revision}`,
      }),
      revision === activeRevision() && badge("good", "Active"),
    );
  return [
    { title: "Revision", sort: "revision", value: ({ revision }) => revision, cell: numberCell },
    { title: "Description", sort: "message", value: ({ message }) => message },
    {
      title: "Author",
      sort: "caller",
      value: ({ caller }) => caller,
      cell: authorOf,
      optional: true,
    },
    {
      title: "Applied",
      value: ({ changed }) => isoTime(changed),
      cell: ({ changed }) => timestamp(changed, shortTime),
    },
  ];
}

/**
 * The API neither filters nor sorts, so either one needs the whole history.
 * @param {import("../../lib/paging.js").PageQuery} query
 * @param {Column[]} shown
 * @param {AbortSignal} signal
 */
async function loadPage(query, shown, signal) {
  /**
   * @param {number} limit
   * @param {string} [after]
   */
  const request = (limit, after) =>
    api.get("/v1/config/history", {
      query: { limit, after: after ? Number(after) : null },
      signal,
    });
  if (!query.text && !query.sort) return request(query.limit, query.after);
  let page = await request(REQUEST_LIMIT);
  const all = page.items;
  while (page.next) {
    page = await request(REQUEST_LIMIT, page.next);
    all.push(...page.items);
  }
  return localPage(all, shown, query);
}

/** @param {View} view */
export function revisionsTab(view) {
  const details = revisionDetails(view);
  const shown = revisionColumns(details);
  const list = new List(view, {
    label: "Revisions",
    key: "revisions",
    columns: shown,
    rowKey: ({ revision }) => revision,
    load: (query, _, signal) => loadPage(query, shown, signal),
    empty: () =>
      emptyState("No revisions", {
        icon: "history",
        text: "Each configuration change creates a revision.",
      }),
  });
  return () => columns(card({ title: "Revisions" }, list.render()), details.render());
}
