// Who had an address at a given time, and which addresses a client has had.

import { inputField } from "../../components/form.js";
import { card, notice, pageHeader } from "../../components/layout.js";
import { emptyState, errorNotice, whenLoaded } from "../../components/states.js";
import { h } from "../../lib/dom.js";
import { now, zonedTime } from "../../lib/time.js";
import { answerFor } from "./answer.js";
import { historyForm, timeField } from "./form.js";
import { parseTime } from "./parse-time.js";
import { searchRecords } from "./records.js";
import { coverage, recordList, truncationNotice } from "./table.js";

/** @import { Question, Records } from "./records.js" */

/**
 * @param {Question} question
 * @param {string} typedTime
 */
const questionForm = ({ text, at, vpn }, typedTime) =>
  historyForm(
    { kind: "primary" },
    inputField("Address or client", {
      name: "q",
      value: text,
      required: true,
      hint: "IP, prefix, MAC, DUID, hostname, remote or circuit ID",
    }),
    timeField({
      value: at === null ? typedTime : zonedTime(at),
      hint: "Optional. For another zone, append UTC or +01:00.",
    }),
    inputField("VPN (VRF)", { name: "vpn", value: vpn, placeholder: "Any" }),
  );

/**
 * @param {Records} records
 * @param {number} at
 */
function answerNotice(records, at) {
  const { tone, title, text } = answerFor(records, at, now());
  return notice(tone, h("strong", {}, title), text && h("p", {}, text));
}

function introduction() {
  const text = "Enter an address and a time, or leave the time empty to list all of its leases.";
  return card({}, emptyState("Find out who had an address", { icon: "history", text }));
}

/** @param {View} view */
export default function historyScreen(view) {
  const typedTime = view.params.get("at") ?? "";
  const { at, problem } = parseTime(typedTime);
  const question = { text: view.params.get("q")?.trim() ?? "", at, vpn: view.params.get("vpn") };
  const list = recordList(view, { label: "Lease history", key: "records" });
  const history = view.load(async (signal) => {
    const records = await searchRecords(question, signal);
    await list.setRows(records.items);
    return records;
  });

  /** @param {Records} records */
  const results = (records) => [
    at !== null && answerNotice(records, at),
    truncationNotice(records),
    (at === null || records.items.length > 0) && card({ key: "records" }, list.render()),
  ];
  view.show(() => [
    pageHeader("Lease history", { subtitle: history.data && coverage(history.data) }),
    card({ key: "question" }, questionForm(question, typedTime)),
    problem
      ? errorNotice("Invalid time.", problem)
      : whenLoaded(history, question.text ? results : introduction),
  ]);
}
