import { changePreview, leasesLost, lossStatement } from "../../components/change-preview.js";
import { openDialog } from "../../components/dialog.js";
import { mono } from "../../components/text.js";
import { toastWithWarnings } from "../../components/toast.js";
import { h } from "../../lib/dom.js";
import { href, navigate } from "../../lib/location.js";
import { KINDS, nameOf } from "./kinds.js";
import { loadEntry, removeEntry } from "./requests.js";

/**
 * Removes a subnet or prefix pool after the user has confirmed the effect on clients.
 * @param {Api["Utilization"]} subnet
 */
export async function removeSubnet(subnet) {
  const { noun, units } = KINDS[subnet.kind];
  const { version } = await loadEntry(subnet);
  const outcome = await removeEntry(subnet, { version, dry_run: true });
  const isRemoved = await openDialog({
    title: `Remove ${noun} ${nameOf(subnet)}?`,
    content: [
      h("p", {}, `Clients will no longer get ${units} from `, mono(subnet.prefix), "."),
      changePreview(outcome),
    ],
    action: "Remove",
    danger: true,
    acknowledge: lossStatement(outcome),
    run: async () => {
      const query = { version, max_leases_ended: leasesLost(outcome.effect) };
      toastWithWarnings(`Removed ${nameOf(subnet)}.`, (await removeEntry(subnet, query)).warnings);
    },
  });
  if (isRemoved) navigate(href("subnets"));
}
