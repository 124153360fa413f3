import { button } from "../components/button.js";
import { form, selectField, textOf, valueOf } from "../components/form.js";
import { icon } from "../components/icon.js";
import { badge, lines, muted } from "../components/text.js";
import { api } from "../lib/api.js";
import { h } from "../lib/dom.js";
import { href, navigate } from "../lib/location.js";
import { preference, setPreference } from "../lib/preferences.js";
import { session } from "../lib/session.js";
import { staleSince, status } from "../lib/status.js";
import { shortTime, zoneName } from "../lib/time.js";
import { clearUserData } from "../lib/user-data.js";

function search() {
  const placeholder = "Search IP, prefix, MAC, DUID, hostname or circuit ID";
  const input = h("input", {
    id: "search",
    name: "q",
    type: "search",
    "aria-label": "Search",
    placeholder,
    autocomplete: "off",
    spellcheck: "false",
  });
  /** @param {FormData} data */
  const submit = (data) => navigate(href("search", { q: textOf(data, "q") }));
  return form({ class: "search", role: "search", submit }, icon("search"), input);
}

function liveBadge() {
  if (staleSince !== null) return badge("critical", "Not live");
  return status.data ? badge("good", "Live") : badge("neutral", "Connecting");
}

/**
 * @param {string} label
 * @param {"theme" | "zone"} name
 * @param {import("../components/form.js").Choices} choices
 */
const preferenceField = (label, name, choices) =>
  selectField(label, choices, {
    name: `preference-${name}`,
    value: preference(name),
    onchange: (event) => setPreference(name, valueOf(event)),
  });

async function signOut() {
  clearUserData();
  await api.delete("/sign-in");
  dispatchEvent(new Event("session-ended"));
}

function accountMenu() {
  const { name, role, label, until } = session;
  const summary = lines([
    h("strong", {}, name),
    muted(`Role: ${role}`, label && `, in subnets with the label ${label}`),
    until && muted(`Signed in until ${shortTime(until)}`),
  ]);
  return [
    h("button", { class: "account", popovertarget: "account" }, h("span", {}, name), icon("down")),
    h(
      "div",
      { id: "account", popover: true },
      h("div", {}, summary),
      preferenceField("Theme", "theme", [
        ["light dark", "System"],
        ["light", "Light"],
        ["dark", "Dark"],
      ]),
      preferenceField("Time zone", "zone", [
        ["local", "Local"],
        ["utc", "UTC"],
      ]),
      button("Sign out", signOut),
    ),
  ];
}

export const topbar = () => [
  search(),
  liveBadge(),
  muted(`${session.member} · ${zoneName()}`),
  accountMenu(),
];
