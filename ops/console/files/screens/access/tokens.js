// Lists and deletes API tokens.

import { button } from "../../components/button.js";
import { openDialog } from "../../components/dialog.js";
import { notice, row } from "../../components/layout.js";
import { List } from "../../components/list.js";
import { emptyState } from "../../components/states.js";
import { badge, muted, rich, tag, timestamp } from "../../components/text.js";
import { toast } from "../../components/toast.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { localPage } from "../../lib/paging.js";
import { session } from "../../lib/session.js";
import { memberName } from "../../lib/status.js";
import { isoTime, relativeTime } from "../../lib/time.js";
import { dataChanged } from "../../lib/view.js";

/** @typedef {Api["TokenEntry"]} Token */

const POLL_SECONDS = 30;

/** @type {Partial<Record<string, [Tone, string]>>} */
const STATES = {
  valid: ["good", "Valid"],
  expired: ["neutral", "Expired"],
  removed: ["warning", "Deletion pending"],
};

/** @param {string} name */
async function deleteToken(name) {
  /** @type {string[]} */
  let unreachable = [];
  /** @param {Headers} headers */
  const onHeaders = (headers) => {
    unreachable = headers.get("leasehold-away")?.split(",").map(Number).map(memberName) ?? [];
  };
  // Without a quorum the request fails, but this member already refuses the token.
  await api.delete("/v1/tokens/{name}", { path: { name }, onHeaders }).finally(dataChanged);
  const message = `Deleted the token ${name}.`;
  if (unreachable.length === 0) return toast(message);
  toast(
    `${message} Unreachable members accept it until they reconnect: ${joinNames(unreachable)}.`,
    "warning",
  );
}

/** @param {string} name */
function confirmDeletion(name) {
  const effect =
    "Programs and console sessions that use any token with this name lose access immediately. DHCP clients are not affected.";
  return openDialog({
    title: `Delete the token ${name}?`,
    content: [
      h("p", {}, effect),
      name === session.name &&
        notice("warning", "You are signed in with this token, and will be signed out."),
    ],
    action: "Delete",
    danger: true,
    run: () => deleteToken(name),
  });
}

/** @type {import("../../components/table.js").Column<Token>[]} */
const COLUMNS = [
  { title: "Name", sort: "name", value: ({ name }) => name },
  {
    title: "Role",
    sort: "role",
    value: ({ role, label }) => [role, label].join(" ").trim(),
    cell: ({ role, label }) => row(role, label && tag(`label ${label}`)),
  },
  {
    title: "Status",
    sort: "state",
    value: ({ state }) => state,
    cell: ({ state = "valid" }) => badge(...(STATES[state] ?? ["neutral", state])),
  },
  { title: "Scope", value: ({ scope }) => (scope === "cluster" ? "Cluster" : "This member") },
  {
    title: "Expires",
    sort: "expires",
    value: ({ expires }) => expires && isoTime(expires),
    cell: ({ expires }) => (expires ? timestamp(expires, relativeTime) : muted("Never")),
  },
  {
    title: "Last used",
    sort: "used",
    value: ({ last_used }) => last_used && isoTime(last_used),
    cell: ({ last_used }) => last_used && timestamp(last_used, relativeTime),
  },
  {
    title: "Actions",
    actions: true,
    cell: ({ name, state }) =>
      state !== "removed" &&
      button("Delete", () => confirmDeletion(name), {
        kind: "danger",
        small: true,
        label: `Delete ${name}`,
      }),
  },
];

const empty = () =>
  emptyState("No API tokens", {
    icon: "access",
    text: rich("Create one for each person or program. The built-in `local` token is not listed."),
  });

/** @param {View} view */
export function tokenList(view) {
  return new List(view, {
    label: "API tokens",
    key: "tokens",
    columns: COLUMNS,
    stacked: true,
    seconds: POLL_SECONDS,
    rowKey: ({ name, scope, member }) => [name, scope, member].join(),
    load: async (query, _filters, signal) =>
      localPage((await api.get("/v1/tokens", { signal })).items, COLUMNS, query),
    empty,
  });
}
