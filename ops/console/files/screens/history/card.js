// The history on the lease page.

import { card } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { h } from "../../lib/dom.js";
import { MINUTE } from "../../lib/time.js";
import { historyForm, timeField } from "./form.js";
import { loadRecords } from "./records.js";
import { coverage, recordList, truncationNotice } from "./table.js";

/**
 * Returns the function that draws the card.
 * @param {View} view
 * @param {import("../leases/lookup.js").Target} target
 */
export function addressHistory(view, { address, vpn }) {
  const title = "Address history";
  const list = recordList(view, { label: title, key: "history" });
  const history = view.load(async (signal) => {
    const records = await loadRecords([{ ip: address, vpn: vpn ?? "" }], null, signal);
    await list.setRows(records.items);
    return records;
  }, MINUTE);
  return () => {
    const actions = historyForm({ defaults: { q: address, vpn }, kind: null }, timeField({}));
    const content = whenLoaded(history, (records) => [
      truncationNotice(records),
      list.render(),
      h("small", {}, coverage(records)),
    ]);
    return card({ title, actions }, content);
  };
}
