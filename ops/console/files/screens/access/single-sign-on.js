// The OpenID Connect settings of the member that serves the page.

import { card, columns, facts } from "../../components/layout.js";
import { whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { badge, mono, rich } from "../../components/text.js";
import { h } from "../../lib/dom.js";
import { session } from "../../lib/session.js";
import { duration } from "../../lib/time.js";

const SETUP =
  "To sign in through an OpenID Connect provider, add `[admin.oidc]` to `member.toml` on each member, and restart it.";

/** @param {Api["SignOnProvider"]} provider */
function providerDetails(provider) {
  const settings = facts([
    ["Issuer", mono(provider.issuer)],
    ["Client ID", mono(provider.client_id)],
    ["Redirect URI", mono(provider.redirect_uri)],
    ["Groups claim", mono(provider.groups_claim)],
    ["Session lifetime", duration(provider.session_seconds)],
  ]);
  const groups = table(provider.groups, {
    label: "Groups",
    columns: [
      { title: "Group", value: ({ name }) => name },
      { title: "Role", value: ({ role }) => role },
    ],
  });
  return columns(settings, groups);
}

/**
 * Never green, because the settings do not show whether the provider is reachable.
 * @param {Api["SingleSignOnStatus"]} status
 */
const statusBadge = ({ provider }) =>
  provider
    ? badge("info", `Configured on ${session.member}`)
    : badge("neutral", `Not configured on ${session.member}`);

/** @param {import("../../lib/resource.js").Resource<Api["SingleSignOnStatus"]>} status */
export const singleSignOnCard = (status) =>
  card(
    { title: "Single sign-on", actions: status.data && statusBadge(status.data) },
    whenLoaded(status, ({ provider }) =>
      provider ? providerDetails(provider) : h("p", { class: "muted" }, rich(SETUP)),
    ),
  );
