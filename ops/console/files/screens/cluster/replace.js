// The steps that add a member, and optionally remove the one that it replaces.

import { button } from "../../components/button.js";
import { copyButton } from "../../components/copy-button.js";
import { card, codeBlock, notice, pageHeader, row } from "../../components/layout.js";
import { emptyState } from "../../components/states.js";
import { badge, link, mono, muted, rich } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { count } from "../../lib/format.js";
import { href } from "../../lib/location.js";
import { may } from "../../lib/session.js";
import { status } from "../../lib/status.js";
import { declarePartnerDown, needsPartnerDown, removeMember } from "./actions.js";
import { hasQuorum } from "./columns.js";
import { whenInCluster } from "./membership.js";

/**
 * @typedef {object} Progress
 * @property {Api["Cluster"]} cluster
 * @property {Api["Member"]} [outgoing] the member to replace, as it was when the page was opened
 * @property {Api["Member"]} [incoming]
 * @property {string} [token]
 * @property {() => Promise<void>} createToken
 */

/**
 * @param {string} title
 * @param {boolean | undefined} isDone
 * @param {...Child} content
 */
const step = (title, isDone, ...content) =>
  h("li", { "data-key": title }, row(h("h2", {}, title), isDone && badge("good", "Done")), content);

/** @param {Api["Cluster"]} cluster */
const noQuorumNotice = (cluster) =>
  notice(
    "warning",
    h("strong", {}, "Membership cannot change without a quorum. "),
    "Start the other members or, if they have failed permanently, declare partner-down.",
    needsPartnerDown(cluster) &&
      row(button("Declare partner-down", declarePartnerDown, { kind: "danger" })),
  );

/** @param {Progress} progress */
function tokenStep({ cluster, token, createToken }) {
  const content = token
    ? [codeBlock(token), row(copyButton(token))]
    : row(button("Create token", createToken, { kind: "primary", disabled: !hasQuorum(cluster) }));
  return step(
    "Create a join token",
    Boolean(token),
    muted("It can be used once, within 24 hours."),
    content,
  );
}

/** @param {Api["Member"] | undefined} incoming */
function joinStatus(incoming) {
  if (!incoming) return muted("Waiting for the new member…");
  const { name, voter, replication_lag_entries: lag } = incoming;
  if (voter) return `${name} joined as a voter.`;
  return `${name} is copying the database${lag ? ` (${count(lag, "entry", "entries")} left)` : ""}.`;
}

/** @param {Progress} progress */
function joinStep({ cluster, outgoing, incoming }) {
  const peer = cluster.members.find(({ id }) => id === cluster.member)?.address;
  return step(
    "Join the new machine",
    incoming?.voter,
    muted("Install Leasehold on it, run the command as root, and enter the token when prompted."),
    outgoing?.role !== "witness" && [
      h("p", {}, rich("For a server, replace `eth1` with the interface that faces the clients:")),
      codeBlock(`leasehold setup eth1 --join ${peer}`),
    ],
    outgoing?.role !== "server" && [
      h("p", {}, "For a witness:"),
      codeBlock(`leasehold setup --witness --join ${peer}`),
    ],
    h("p", { role: "status" }, joinStatus(incoming)),
  );
}

/** @param {Progress} progress */
function relayStep({ outgoing, incoming }) {
  if ((incoming ?? outgoing)?.role === "witness") return null;
  const address = mono(incoming?.server_id) ?? "the new server's address";
  return step(
    "Update the relay agents",
    false,
    muted("Add ", address, " to every relay agent, or its clients will have no failover."),
    row(link(href("relays"), "View relay agents")),
  );
}

/** @param {Progress} progress */
function removalStep({ cluster, outgoing }) {
  if (!outgoing) return null;
  const title = `Remove ${outgoing.name}`;
  const member = cluster.members.find(({ id }) => id === outgoing.id);
  if (!member) return step(title, true, muted("Keep the old machine powered off."));
  if (member.id === cluster.member)
    return step(title, false, muted("Use the console of another member for this step."));
  const isInService = member.contact && !member.drain?.done;
  const advice = isInService
    ? `It is still running. ${member.role === "server" ? "Drain" : "Stop"} it first.`
    : "Power it off permanently, then remove it from the cluster.";
  const disabled = isInService || !hasQuorum(cluster);
  return step(
    title,
    false,
    muted(advice),
    row(button("Remove", () => removeMember(member), { kind: "danger", disabled })),
  );
}

/** @param {Progress} progress */
function procedure(progress) {
  if (!may("admin"))
    return card({}, emptyState("This page requires the admin role", { icon: "access" }));
  const joining = [tokenStep, joinStep, relayStep];
  // A failed member goes first, so that its replacement can reuse its name and address.
  const order = progress.outgoing?.contact ? [...joining, removalStep] : [removalStep, ...joining];
  const steps = order.map((draw) => draw(progress));
  return [
    !hasQuorum(progress.cluster) && noQuorumNotice(progress.cluster),
    card({ key: "steps" }, h("ol", { class: "join-steps" }, steps)),
  ];
}

/** @param {View} view */
export default function (view) {
  /** @type {Api["Member"][] | undefined} */
  let original;
  /** @type {string | undefined} */
  let token;

  async function createToken() {
    ({ token } = await api.post("/v1/cluster/token"));
    view.redraw();
  }

  view.followStatus();
  view.show(() => {
    const members = status.data?.cluster.members;
    original ??= members;
    const outgoing = original?.find(({ id }) => String(id) === view.params.get("member"));
    const incoming = members?.find(({ id }) => original?.every((member) => member.id !== id));
    return [
      pageHeader(outgoing ? `Replace ${outgoing.name}` : "Add member", {
        back: ["Cluster", href("cluster")],
      }),
      whenInCluster((cluster) => procedure({ cluster, outgoing, incoming, token, createToken })),
    ];
  });
}
