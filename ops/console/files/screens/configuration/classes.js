// The client classes, in order of precedence.

import { button } from "../../components/button.js";
import { card } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, link, mono, muted } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { localPage } from "../../lib/paging.js";
import { may } from "../../lib/session.js";
import { FAMILIES, LIMITS } from "./class-fields.js";
import { tabHref } from "./links.js";

/** @param {Api["ClassEntry"]} entry */
function summaryOf(entry) {
  const settings = [
    ...Object.keys({ ...entry.options, ...entry.options6 }),
    (entry.lease || entry.lease6) && "lease times",
    entry.boot && "network boot",
    Object.values(LIMITS)
      .flat()
      .some(([key]) => entry[key] != null) && "limits",
    entry.limit && `limit per ${entry.limit.per}`,
  ];
  return settings.filter(Boolean).join(", ");
}

/** @type {import("../../components/table.js").Column<Api["ClassEntry"] & {order: number}>[]} */
const COLUMNS = [
  { title: "Order", sort: "order", optional: true, value: ({ order }) => order },
  {
    title: "Name",
    sort: "name",
    value: ({ name }) => name,
    cell: ({ name }) => link(tabHref("classes", { class: name }), name),
  },
  { title: "Family", value: ({ family }) => FAMILIES[family ?? "ipv4"] },
  {
    title: "Match expression",
    value: ({ match }) => match,
    cell: ({ match }) => mono(match) ?? muted("Assigned by reservation"),
  },
  {
    title: "Settings",
    value: summaryOf,
    cell: (entry) => (entry.ignore ? badge("warning", "Requests ignored") : summaryOf(entry)),
  },
];

/** @param {View} view */
export function classesTab(view) {
  const text = "A class gives a group of clients, such as phones, its own options and limits.";
  const list = new List(view, {
    label: "Classes",
    key: "classes",
    columns: COLUMNS,
    stacked: true,
    rowKey: ({ name }) => name,
    async load(query, _, signal) {
      const { items } = await api.get("/v1/classes", { signal });
      const rows = items.map((entry, index) => ({ ...entry, order: index + 1 }));
      return localPage(rows, COLUMNS, query);
    },
    empty: () => emptyState("No classes", { icon: "configuration", text }),
  });
  return () => {
    const actions =
      may("network") &&
      button("Add class", tabHref("classes", { class: "" }), { kind: "primary", icon: "add" });
    return card({ title: "Client classes", actions }, list.render());
  };
}
