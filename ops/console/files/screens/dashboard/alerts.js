// The problems that `leasehold status` also reports, each on one line with its action.

import { button } from "../../components/button.js";
import { icon } from "../../components/icon.js";
import { card } from "../../components/layout.js";
import { badge, rich } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { capitalize } from "../../lib/format.js";
import { href, subnetHref } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { shortTime } from "../../lib/time.js";
import {
  RESUME_COMMAND,
  createCluster,
  declarePartnerDown,
  resumeService,
  undrain,
} from "../cluster/actions.js";

/** @typedef {[text: string, action: string | (() => unknown)]} Action */

/** The number of characters that fit on one line of a desktop screen. */
const LINE_LENGTH = 115;
/** A period inside backticks does not end a sentence. */
const FIRST_SENTENCE = /^(?:[^`]|`[^`]*`)*?\.(?= |$)/;

/** @type {Record<string, Tone>} */
const TONES = { critical: "critical", warning: "warning", notice: "info" };

/**
 * The member decides when these commands are appropriate, and names them in its advice.
 * @type {Array<[command: string, action: Action]>}
 */
const COMMANDS = [
  ["`leasehold cluster init`", ["Create cluster", createCluster]],
  ["`leasehold cluster partner-down`", ["Declare partner-down", declarePartnerDown]],
  [RESUME_COMMAND, ["Resume service", resumeService]],
];

/**
 * @param {Api["ServiceProblem"]} problem
 * @returns {Action}
 */
function actionOf({ kind, reason, member, subnet, vpn, advice }) {
  if (kind === "relay_coverage" || kind === "no_route" || reason === "relay_not_covered")
    return ["View relay agents", href("relays")];
  if (kind === "pool_full" || kind === "pool_filling") {
    if (!subnet)
      return ["View subnets", href("subnets", { sort: "utilization", descending: true })];
    return may("network")
      ? ["Extend pool", href("edit-subnet", { prefix: subnet, vpn })]
      : ["View subnet", subnetHref({ prefix: subnet, vpn })];
  }
  if (kind === "default_limit" || (kind === "unserved" && reason !== "send_failed"))
    return ["View clients", href("unserved")];
  if (kind === "offers_ignored")
    return subnet
      ? ["View subnet", subnetHref({ prefix: subnet, vpn })]
      : ["View relay agents", href("relays")];
  if (kind === "radius_queue" || kind === "radius_rejects")
    return ["View clients", href("unserved")];
  if (kind === "duid_changes") return ["View leases", href("leases", { kind: "ipv6" })];
  if (kind === "webhook" || kind === "dns" || kind === "kerberos")
    return ["View configuration", href("configuration", { tab: "editor" })];
  if (kind === "admin_refusals" && may("admin")) return ["View tokens", href("access")];
  if (kind === "member_replaced") return ["View events", href("events")];
  if (kind === "drained" && member != null && may("operate"))
    return ["Undrain", () => undrain(member)];
  // The advice for a second cluster is about a command on the other cluster.
  const command =
    may("admin") && kind !== "second_cluster" && COMMANDS.find(([name]) => advice.includes(name));
  return command ? command[1] : ["View cluster", href("cluster")];
}

/**
 * Returns the first sentence of the detail if it fits beside the title, and the remainder.
 * @param {Api["ServiceProblem"]} problem
 */
function splitDetail({ title, detail }) {
  const sentence = FIRST_SENTENCE.exec(detail)?.[0] ?? detail;
  const lead = title.length + sentence.length <= LINE_LENGTH ? sentence : "";
  return [lead, detail.slice(lead.length).trim()];
}

/**
 * Identifies an alert while its text changes. Only its title names the address of a conflict.
 * @param {Api["ServiceProblem"]} problem
 */
const subjectOf = ({ kind, member, family, title, subnet, vpn, reason }) =>
  [kind, member, family, kind === "conflict" ? title : subnet, vpn, reason].join();

/**
 * @param {Api["ServiceProblem"]} problem
 * @param {number} index
 * @param {Api["ServiceProblem"][]} all
 */
function alertLine(problem, index, all) {
  const { severity, title, advice, deadline, until } = problem;
  const [lead, rest] = splitDetail(problem);
  const summary = h(
    "summary",
    {},
    h("span", {}, h("strong", {}, rich(title), ". "), rich(lead)),
    icon("down"),
  );
  const nextSteps = h(
    "p",
    {},
    rich(advice),
    deadline && ` Act before ${shortTime(deadline)}.`,
    until && ` This clears automatically at ${shortTime(until)}.`,
  );
  // Alerts can share a subject, such as those for two unreachable relay agents.
  const subject = subjectOf(problem);
  const key = `${subject} ${all.slice(0, index).filter((it) => subjectOf(it) === subject).length}`;
  return h(
    "li",
    { "data-key": key },
    badge(TONES[severity] ?? "warning", capitalize(severity)),
    h("details", {}, summary, rest && h("p", {}, rich(rest)), nextSteps),
    button(...actionOf(problem), { kind: "link" }),
  );
}

/** @param {Api["ServiceProblem"][]} problems */
export const alertsCard = (problems) =>
  problems.length > 0 &&
  card(
    { title: `Alerts (${problems.length})`, key: "alerts" },
    h("ul", { class: "alerts" }, problems.map(alertLine)),
  );
