// The members, and what prevents stopping them.

import { button } from "../../components/button.js";
import { card, notice } from "../../components/layout.js";
import { table } from "../../components/table.js";
import { badge, link, mono, muted, rich, tag } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { joinNames } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { drain, makeLeader, undrain } from "./actions.js";
import {
  DETAILED_STATUS,
  LAG,
  ROLE,
  UPTIME,
  VERSION,
  hasQuorum,
  isServing,
  safeToStopColumn,
  stopCheckOf,
} from "./columns.js";
import { showMember } from "./member-details.js";

/**
 * @param {Api["Member"]} member
 * @param {Api["Cluster"]} cluster
 */
const nameCell = (member, cluster) => [
  button(member.name, () => showMember(member), { kind: "link" }),
  member.id === cluster.member && [" ", tag("This member")],
  h("small", { class: "cell-note" }, mono(member.address)),
];

/**
 * @param {Api["Member"]} member
 * @param {Api["Cluster"]} cluster
 */
function actionsCell(member, cluster) {
  const others = cluster.members.filter(({ id }) => id !== member.id);
  const canOperate = may("operate") && hasQuorum(cluster) && member.contact;
  const canLead = isServing(member) && member.voter && !member.leader;
  const canDrain = member.role === "server" && !member.drain && others.some(isServing);
  const isDrained = Boolean(member.drain) || member.drain_suspended_by != null;
  /** @type {typeof button} */
  const action = (text, run) =>
    button(text, run, { small: true, label: `${text}: ${member.name}` });
  const drainButton = isDrained
    ? action("Undrain", () => undrain(member.id))
    : canDrain && action("Drain", () => drain(member));
  return [
    canOperate && canLead && action("Make leader", () => makeLeader(member)),
    canOperate && drainButton,
    may("admin") && others.length > 0 && action("Replace", href("replace", { member: member.id })),
  ];
}

/** @param {Api["Drain"]} progress */
function pendingSteps(progress) {
  const steps = [
    progress.leads && "the leadership transfer",
    progress.buckets > 0 && "the handover of clients",
    progress.owned_addresses + progress.moving_addresses > 0 && "the transfer of free addresses",
    progress.vote_needed && "a quorum that does not need its vote",
  ];
  return joinNames(steps.filter((step) => step !== false)) || "confirmation by the other servers";
}

/**
 * @param {Api["Member"]} member
 * @param {Api["Redundancy"] | undefined} redundancy
 */
function drainNotice({ id, name, contact, drain: progress }, redundancy) {
  if (!progress || !contact) return null;
  if (!progress.done)
    return notice("info", `Draining ${name}: waiting for ${pendingSteps(progress)}.`);
  return (
    stopCheckOf(redundancy, id)?.can_stop &&
    notice("info", `${name} is drained and can be stopped. Undrain it after the maintenance.`)
  );
}

/**
 * @param {Api["Cluster"]} cluster
 * @param {Api["Redundancy"] | undefined} redundancy
 */
export function membersCard(cluster, redundancy) {
  /** @type {import("./columns.js").MemberColumn[]} */
  const columns = [
    { title: "Name", cell: (member) => nameCell(member, cluster) },
    ROLE,
    DETAILED_STATUS,
    VERSION,
    { ...UPTIME, optional: false },
    LAG,
    safeToStopColumn(redundancy),
  ];
  if (may("operate"))
    columns.push({
      title: "Actions",
      actions: true,
      cell: (member) => actionsCell(member, cluster),
    });
  return card(
    { title: "Members", actions: link(href("events"), "View timeline") },
    table(cluster.members, { label: "Members", columns, rowKey: ({ id }) => id, stacked: true }),
    h(
      "div",
      { class: "stack", role: "status" },
      cluster.members.map((member) => drainNotice(member, redundancy)),
    ),
  );
}

/** @param {Api["Obstacle"]} obstacle */
function obstacleLine({ kind, title, advice }) {
  const isAboutRelays = kind === "relay" || kind === "unconfirmed_relay";
  return h(
    "p",
    {},
    h("strong", {}, rich(title), ". "),
    rich(advice),
    " ",
    isAboutRelays && link(href("relays"), "View relay agents"),
  );
}

/** @param {Api["StopCheck"]} check */
function stopCheckItem({ member, name, can_stop, obstacles, notes }) {
  const reasons = [obstacles.map(obstacleLine), notes.map((note) => h("p", {}, muted(rich(note))))];
  const verdict = can_stop ? badge("info", "Note") : badge("warning", "Not safe");
  return h("li", { "data-key": member }, h("span", {}, name), verdict, h("div", {}, reasons));
}

/** @param {Api["Redundancy"]} redundancy */
export function stopChecksCard({ members }) {
  const checks = members.filter(({ obstacles, notes }) => obstacles.length + notes.length > 0);
  return (
    checks.length > 0 &&
    card(
      { title: "Before you stop a member" },
      h("ul", { class: "stop-checks" }, checks.map(stopCheckItem)),
    )
  );
}
