// The Access screen. Only administrators see the tokens and the single sign-on settings.

import { button } from "../../components/button.js";
import { card, columns, facts, notice, pageHeader } from "../../components/layout.js";
import { timestamp } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { may, session } from "../../lib/session.js";
import { zonedTime } from "../../lib/time.js";
import { createToken } from "./create-token.js";
import { rolesCard } from "./roles.js";
import { singleSignOnCard } from "./single-sign-on.js";
import { tokenList } from "./tokens.js";

function sessionCard() {
  const { name, role, label, member, until } = session;
  const details = facts([
    ["User", name],
    ["Role", role],
    ["Restricted to", label && `Subnets with the label ${label}`],
    ["Member", member],
    ["Expires", until && timestamp(until, zonedTime)],
  ]);
  return card({ title: "Your session" }, details);
}

/** @param {View} view */
export default function accessScreen(view) {
  if (!may("admin")) {
    return view.show(() => [
      pageHeader("Access"),
      notice("info", "Viewing API tokens and single sign-on settings requires the admin role."),
      columns(sessionCard(), rolesCard()),
    ]);
  }
  const tokens = tokenList(view);
  const signOn = view.load((signal) => api.get("/v1/single-sign-on", { signal }));
  view.show(() => [
    pageHeader("Access", {
      actions: button("Create token", createToken, { kind: "primary", icon: "add" }),
    }),
    card({ title: "API tokens" }, tokens.render()),
    singleSignOnCard(signOn),
    columns(sessionCard(), rolesCard()),
  ]);
}
