// Says who had a lease at a given time, and claims no more than the records support.

import { count } from "../../lib/format.js";
import { zonedTime } from "../../lib/time.js";
import { clientName } from "../leases/model.js";

/**
 * @param {import("./records.js").Records} records includes leases within seconds of `at`
 * @param {number} at
 * @param {number} now
 * @returns {{tone: Tone, title: string, text?: string | false}}
 */
export function answerFor({ items, since, isTruncated }, at, now) {
  const time = zonedTime(at);
  if (at > now)
    return {
      tone: "warning",
      title: `${time} is in the future`,
      text: "Check the time and its zone.",
    };

  const holders = items.filter(({ begin, end }) => begin <= at && at <= (end ?? Infinity));
  const nearMiss =
    items.length > holders.length &&
    "The list includes leases that began or ended within seconds of this time, because clocks can differ.";
  if (holders.length > 1)
    return { tone: "info", title: `${count(holders.length, "lease")} at ${time}`, text: nearMiss };
  if (holders.length === 1) {
    const [holder] = holders;
    const vpn = holder.vpn ? ` in VPN ${holder.vpn}` : "";
    return {
      tone: "info",
      title: `${holder.address}${vpn} was leased to ${clientName(holder)} at ${time}`,
      text: nearMiss,
    };
  }
  if (since && at < since)
    return {
      tone: "warning",
      title: `No records before ${zonedTime(since)}`,
      text: `The holder at ${time} is unknown.`,
    };
  if (isTruncated) return { tone: "warning", title: `The holder at ${time} is unknown` };
  const text = nearMiss || "A device may still have used a static or SLAAC address.";
  return { tone: "neutral", title: `No lease is recorded at ${time}`, text };
}
