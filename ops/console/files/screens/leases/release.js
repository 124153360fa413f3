// The two ways to end a lease. They differ in when other clients can get the address.

import { openDialog } from "../../components/dialog.js";
import { toast } from "../../components/toast.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { dataChanged } from "../../lib/view.js";
import { clientName } from "./model.js";

/** @import { Lease } from "./model.js" */

/** @param {Lease} lease */
const targetOf = ({ address, vpn }) => ({ path: { ip: address }, query: { vpn } });

/** @param {Lease} lease */
export async function releaseLease(lease) {
  const isDone = await openDialog({
    title: `Release ${lease.address}?`,
    content: [
      h(
        "p",
        {},
        `This ends the lease of ${clientName(lease)}. The client gets it back if it renews, unless you block it.`,
      ),
      h("p", {}, "No other client gets the address until the lease would have expired."),
    ],
    action: "Release",
    danger: true,
    run: () =>
      api.delete(lease.kind === "ipv4" ? "/v1/leases/{ip}" : "/v1/leases6/{ip}", targetOf(lease)),
  });
  if (!isDone) return;
  toast(`Released ${lease.address}.`);
  dataChanged();
}

/**
 * The member refuses this if the client has been seen since the lease was loaded.
 * @param {Lease} lease
 */
export function vacate(lease) {
  const { mac, client_id, duid, last_transaction: cltt } = lease;
  return lease.kind === "ipv4"
    ? api.post("/v1/leases/{ip}/vacate", {
        ...targetOf(lease),
        json: { mac: mac ?? "", client_id, cltt },
      })
    : api.post("/v1/leases6/{ip}/vacate", { ...targetOf(lease), json: { duid: duid ?? "", cltt } });
}

/** @param {Lease} lease */
export async function freeLease(lease) {
  const risk =
    lease.wait?.kind === "quarantine"
      ? "If the conflicting device still uses it, the next client will decline it again."
      : `Continue only if ${clientName(lease)} is disconnected. Otherwise, two clients may use the same address.`;
  const isDone = await openDialog({
    title: `Free ${lease.address} now?`,
    content: h("p", {}, `Another client can get this address within seconds. ${risk}`),
    action: "Free now",
    danger: true,
    run: () => vacate(lease),
  });
  if (!isDone) return;
  toast(`Freed ${lease.address}.`);
  dataChanged();
}
