// Actions on the cluster and its members. Each dialog states the effect on clients.

import { openDialog } from "../../components/dialog.js";
import { checkbox } from "../../components/form.js";
import { notice } from "../../components/layout.js";
import { rich } from "../../components/text.js";
import { toast } from "../../components/toast.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { count, joinNames } from "../../lib/format.js";
import { memberName } from "../../lib/status.js";
import { duration, time } from "../../lib/time.js";
import { dataChanged } from "../../lib/view.js";
import { hasQuorum, isServing, stopCheckOf } from "./columns.js";

/** @type {Api["WaitKind"][]} */
const RESUMABLE = ["lost_server", "lost_journal", "unseen_leases", "unseen_leases6"];

// The member refuses a drain with one of these obstacles, unless it is forced.
const CERTAIN_OUTAGE = ["family", "relay", "cannot_serve"];
const POSSIBLE_OUTAGE = ["at_risk", "unknown_state"];

/** @param {Api["Wait"]} wait */
export const isResumable = ({ kind }) => RESUMABLE.includes(kind);

/** @param {Api["Cluster"]} cluster */
export const needsPartnerDown = ({ waits = [], members }) =>
  !members.some(hasQuorum) &&
  waits.some(({ kind }) => kind === "isolation" || kind === "no_authority");

/** @param {string} text */
const paragraph = (text) => h("p", {}, rich(text));

/** @param {string} message */
function report(message) {
  toast(message);
  dataChanged();
}

/** @param {import("../../components/dialog.js").DialogOptions & {success: string}} options */
async function confirmChange({ success, ...dialog }) {
  if (await openDialog(dialog)) report(success);
}

export async function createCluster() {
  await api.post("/v1/cluster/init");
  report("Cluster created. Next, add a subnet and a second server.");
}

/** @param {Api["Member"]} member */
export async function drain({ id, name }) {
  const [cluster, redundancy] = await Promise.all([
    api.get("/v1/cluster"),
    api.get("/v1/cluster/redundancy"),
  ]);
  const others = cluster.members.filter((other) => other.id !== id && isServing(other));
  const targets = joinNames(others.map((other) => other.name)) || "another server";
  const obstacles = stopCheckOf(redundancy, id)?.obstacles ?? [];
  const isCertain = obstacles.some(({ kind }) => CERTAIN_OUTAGE.includes(kind));
  const force = isCertain || obstacles.some(({ kind }) => POSSIBLE_OUTAGE.includes(kind));
  await confirmChange({
    title: `Drain ${name}?`,
    content: [
      paragraph(`Its clients and free addresses move to ${targets}. Existing leases remain valid.`),
      obstacles.map(({ title, advice }) =>
        notice(force ? "critical" : "warning", h("strong", {}, rich(title)), paragraph(advice)),
      ),
      others.length < 2 && notice("warning", `There is no failover until you undrain ${name}.`),
      checkbox("Undrain automatically after its next restart", { name: "until_restart" }),
    ],
    action: "Drain",
    danger: force,
    acknowledge: force
      ? `I accept that some clients ${isCertain ? "will" : "may"} lose service`
      : undefined,
    run: (data) =>
      api.post("/v1/cluster/drain", {
        json: { member: id, force, until_restart: data.has("until_restart") },
      }),
    success: `Started draining ${name}.`,
  });
}

/** @param {number} id */
export async function undrain(id) {
  await api.post("/v1/cluster/undrain", { json: { member: id } });
  report(`${memberName(id)} is back in service.`);
}

/** @param {Api["Member"]} member */
export const makeLeader = ({ id, name }) =>
  confirmChange({
    title: `Make ${name} the leader?`,
    content: paragraph("Replies to clients are briefly delayed during the transfer."),
    action: "Make leader",
    run: () => api.post("/v1/cluster/transfer", { json: { member: id } }),
    success: `Leadership transferred to ${name}.`,
  });

/** @param {Api["Member"]} member */
export async function removeMember({ id, name, role }) {
  const hold = duration((await api.get("/v1/cluster")).removal_wait_seconds);
  await confirmChange({
    title: `Remove ${name}?`,
    content: [
      role === "server" &&
        paragraph(`Clients keep their leases. Its free addresses are held for up to ${hold}.`),
      paragraph("This cannot be undone. The machine can only join again as a new member."),
    ],
    action: "Remove",
    danger: true,
    acknowledge: `${name} is powered off, or will be powered off now`,
    run: () => api.post("/v1/cluster/remove", { json: { member: id } }),
    success: `Removed ${name}.`,
  });
}

/** @param {Api["PartnerDownCase"]} outlook */
function partnerDownEffects(outlook) {
  const { wait_seconds: wait, ipv6_wait_seconds: wait6 } = outlook;
  const hold = duration(wait) + (wait6 ? ` (IPv6: ${duration(wait6)})` : "");
  const behind = count(outlook.entries_behind, "log entry", "log entries");
  const others = outlook.others.map(
    ({ id, heard_seconds_ago: heard }) =>
      memberName(id) + (heard == null ? "" : ` (last seen ${duration(heard)} ago)`),
  );
  return [
    paragraph(`This server will restart and continue without ${joinNames(others)}.`),
    paragraph(`Addresses that another server may have assigned are held for ${hold}.`),
    paragraph("To bring a member back, you must run `leasehold cluster rejoin` on it."),
    outlook.lossy
      ? notice(
          "warning",
          "Leases may be missing. The other members may have granted some without this server.",
          outlook.entries_behind > 0 && ` At last contact, it was ${behind} behind.`,
        )
      : paragraph("Never start the failed server where it can reach clients but not this server."),
    outlook.authority_over &&
      notice(
        "warning",
        "This server has been without a quorum for too long. ",
        "It will not renew leases or serve new clients until the hold ends or you resume service.",
      ),
    notice("critical", "If another server is still running, two clients can get the same address."),
  ];
}

export async function declarePartnerDown() {
  const outlook = await api.get("/v1/cluster/partner-down");
  const { epoch, lossy, entries_behind } = outlook;
  await confirmChange({
    title: "Declare partner-down?",
    content: partnerDownEffects(outlook),
    action: "Declare partner-down",
    danger: true,
    acknowledge: "All other members are powered off, not just unreachable",
    run: () => api.post("/v1/cluster/partner-down", { json: { epoch, lossy, entries_behind } }),
    success: "Partner-down declared. Add a second server to restore failover.",
  });
}

export async function resumeService() {
  const { waits = [], applied_index } = await api.get("/v1/cluster");
  const holds = waits.filter(isResumable);
  if (!holds.length) return report("The hold has already ended.");
  const statements = [...new Set(holds.map(({ statement }) => statement))];
  await confirmChange({
    title: "Resume service?",
    content: [
      holds.map(({ scope, until }) =>
        paragraph(`Held${until ? ` until ${time(until)}` : ""}: ${scope}.`),
      ),
      paragraph("This ends the hold early. Do so only if clients cannot get an address."),
      notice("critical", "If a client's lease is missing, its address can be assigned twice."),
    ],
    action: "Resume service",
    danger: true,
    acknowledge: `You confirm that ${statements.join("; ")}`,
    run: () => api.post("/v1/cluster/resume", { json: { applied_index } }),
    success: "Service resumed. Check the Cluster page for address conflicts.",
  });
}

/** An alert names this command in its advice when resuming is appropriate. */
export const RESUME_COMMAND = "`leasehold cluster resume`";
