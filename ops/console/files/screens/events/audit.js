// The audit trail: who changed what, and which attempts failed.

import { card, notice } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, mono } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { capitalize, joinNames, number } from "../../lib/format.js";
import { localPage } from "../../lib/paging.js";
import { memberName } from "../../lib/status.js";
import { TIME } from "./time-column.js";

/** The most entries that the API returns. */
const LIMIT = 1000;

/** @type {Record<Api["AuditResult"], Tone>} */
const TONES = { succeeded: "good", denied: "critical", failed: "warning" };

/** @type {import("../../components/form.js").Choices} */
const RESULTS = [
  ["", "All results"],
  ["succeeded", "Succeeded"],
  ["denied", "Denied"],
  ["failed", "Failed"],
];

/** @param {[string, string]} detail */
const detailText = ([name, value]) =>
  ["member", "leader"].includes(name) && Number(value)
    ? memberName(Number(value))
    : `${name}: ${value}`;

/** @type {import("../../components/table.js").Column<Api["AuditEntry"]>[]} */
const COLUMNS = [
  TIME,
  { title: "User", sort: "user", value: ({ user }) => user },
  {
    title: "Action",
    sort: "action",
    value: ({ action }) => action,
    cell: ({ action }) => mono(action),
  },
  {
    title: "Details",
    value: ({ details, status }) =>
      status ? `HTTP status ${status}` : Object.entries(details).map(detailText).join(", "),
  },
  {
    title: "Result",
    sort: "result",
    value: ({ result }) => result,
    cell: ({ result }) => badge(TONES[result], capitalize(result)),
  },
  { title: "Source", value: ({ address }) => address, cell: ({ address }) => mono(address) },
  { title: "Member", sort: "member", optional: true, value: ({ member }) => member },
];

/** @param {View} view */
export function auditTab(view) {
  /** @type {Api["AuditPage"]} */
  let page = { items: [], missing: [] };
  const list = new List(view, {
    label: "Audit trail",
    columns: COLUMNS,
    filters: [{ name: "result", label: "Result", choices: RESULTS }],
    stacked: true,
    seconds: 10,
    rowKey: (entry) => JSON.stringify(entry),
    load: async (query, { result }, signal) => {
      page = await api.get("/v1/audit", { query: { limit: LIMIT }, signal });
      return localPage(
        page.items.filter((entry) => !result || entry.result === result),
        COLUMNS,
        query,
      );
    },
    empty: () => emptyState("No changes recorded yet", { icon: "history" }),
  });
  view.followStatus();
  return () => [
    page.missing.length > 0 &&
      notice("warning", `Recent entries from ${joinNames(page.missing)} may be missing.`),
    card(
      { key: "audit" },
      list.render(),
      page.items.length === LIMIT &&
        h(
          "small",
          {},
          `Limited to the newest ${number(LIMIT)} entries. See the members' logs for more.`,
        ),
    ),
  ];
}
