// The fields of the reservation form.

import { checkbox, fieldGrid, inputField, textAreaField, textOf } from "../../components/form.js";
import { card, stack } from "../../components/layout.js";
import { OptionEditor } from "../../components/option-editor.js";
import { h } from "../../lib/dom.js";
import { session } from "../../lib/session.js";
import { withIpv6 } from "./host.js";
import { SETTINGS, isUnset, withText } from "./settings.js";

/** @import { Host } from "./host.js" */
/** @typedef {keyof typeof SETTINGS} Key */

/** @satisfies {Record<string, Key[]>} */
const GROUPS = {
  main: ["name", "mac", "address", "address6"],
  dhcp6: ["duid", "prefix"],
  matching: [
    "client-id",
    "circuit-id",
    "remote-id",
    "subscriber-id",
    "relay-id",
    "key",
    "subnet",
    "subnet6",
    "vpn",
  ],
  assignment: ["hostname", "lease", "lease6", "classes"],
  boot: ["boot.file", "boot.script", "boot.next_server", "boot.server_name"],
  description: ["note", "labels"],
};

const INHERITED = { placeholder: "Inherited" };
const DYNAMIC = { placeholder: "Dynamic" };
const RELAY_OPTION = { hint: "Text or 0x hexadecimal, one per line." };
const SUBNET = { hint: "Restricts the reservation to this subnet's link." };
const LIFETIME = { ...INHERITED, hint: "For example, 12h or 7d." };

/** @type {Partial<Record<Key, import("../../lib/dom.js").Attributes>>} */
const ATTRIBUTES = {
  name: { required: true, hint: "Cannot be changed later." },
  mac: { hint: "Separate several with spaces." },
  duid: { hint: "For DHCPv6, if the MAC is not known." },
  "client-id": { hint: "Option 61, in hexadecimal." },
  "circuit-id": { hint: "Requires a subnet. One per line." },
  "remote-id": RELAY_OPTION,
  "subscriber-id": RELAY_OPTION,
  "relay-id": RELAY_OPTION,
  key: { hint: "NAME=VALUE or switch-port=REMOTE-ID,CIRCUIT-ID, one per line." },
  subnet: SUBNET,
  subnet6: SUBNET,
  vpn: { placeholder: "Global" },
  address: DYNAMIC,
  address6: DYNAMIC,
  prefix: DYNAMIC,
  lease: LIFETIME,
  lease6: LIFETIME,
  ...Object.fromEntries(GROUPS.boot.map((key) => [key, INHERITED])),
};

/**
 * @param {Key} key
 * @param {Host} host
 */
function initialText(key, host) {
  const { read, list } = SETTINGS[key];
  const values = [read(host)].flat();
  // An input field cannot hold line breaks.
  return list === "lines" ? values.join("\n") : values.join(" ").replace(/[\r\n]+/g, " ");
}

/**
 * @param {Key} key
 * @param {Host} host
 */
function settingField(key, host) {
  const { label, list } = SETTINGS[key];
  const value = initialText(key, host);
  const readonly = key === "name" && Boolean(host.version);
  const options = { ...ATTRIBUTES[key], name: key, value, readonly };
  if (list !== "lines") return inputField(label, options);
  return textAreaField(label, { ...options, rows: value.split("\n").length });
}

/**
 * @param {string} title
 * @param {boolean} open initially
 * @param {Child} content
 */
const section = (title, open, content) =>
  h("details", { open }, h("summary", {}, title), stack(content));

export class HostFields {
  #options4;
  #options6;

  /** @param {View} view */
  constructor(view) {
    this.#options4 = new OptionEditor(view, "ipv4");
    this.#options6 = new OptionEditor(view, "ipv6");
  }

  /** @param {Host} host the initial values */
  render(host) {
    /** @param {Key[]} keys */
    const grid = (keys) => fieldGrid(keys.map((key) => settingField(key, host)));
    /** @param {Key[]} keys */
    const hasValues = (keys) => keys.some((key) => !isUnset(SETTINGS[key].read(host)));
    /**
     * @param {string} title
     * @param {Key[]} keys
     */
    const group = (title, keys, open = hasValues(keys)) => section(title, open, grid(keys));
    const blocked = checkbox("Block this client: revoke its leases and assign no address", {
      name: "blocked",
      checked: host.blocked,
    });
    const transfer = checkbox("Transfer the IPv4 lease to any new device on this port or line", {
      name: "transfer",
      checked: host.transfer,
    });
    // A token with a label must restrict its reservations to a subnet.
    const showMatching = Boolean(session.label) || hasValues(GROUPS.matching);
    return [
      card({ title: "Client" }, grid(GROUPS.main), blocked),
      card(
        { title: "More settings" },
        group("DUID and delegated prefix", GROUPS.dhcp6),
        section("Other identifiers, subnet and VPN", showMatching, [
          grid(GROUPS.matching),
          transfer,
        ]),
        group("Hostname, lease times and classes", GROUPS.assignment),
        section(
          SETTINGS.options.label,
          hasValues(["options"]),
          this.#options4.render(host.options),
        ),
        section(
          SETTINGS.options6.label,
          hasValues(["options6"]),
          this.#options6.render(host.ipv6?.options),
        ),
        group("Network boot", GROUPS.boot),
        group("Note and labels", GROUPS.description),
      ),
    ];
  }

  /**
   * Settings that were not edited, or that have no field, keep their exact values.
   * @param {FormData} data
   * @param {Host} initial
   * @returns {Host}
   */
  read(data, initial) {
    const edited = Object.values(GROUPS)
      .flat()
      .filter((key) => data.get(key) !== initialText(key, initial))
      .reduce((host, key) => withText(host, SETTINGS[key], textOf(data, key)), initial);
    return {
      ...withIpv6(edited, { options: this.#options6.read(data, initial.ipv6?.options) }),
      options: this.#options4.read(data, initial.options),
      blocked: data.has("blocked"),
      transfer: data.has("transfer") || undefined,
    };
  }
}
