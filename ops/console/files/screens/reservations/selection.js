// The selected reservations. They stay selected across pages and filters.

import { h } from "../../lib/dom.js";
import { nameOf } from "./host.js";

/** @import { Host } from "./host.js" */

export class HostSelection {
  /** @type {Map<string, Host>} */
  #selected = new Map();
  /** Where a shift-click range starts. */
  #anchor = "";
  #selectable;
  #onChange;

  /**
   * @param {() => Host[]} selectable the rows on the current page that the user may change
   * @param {() => void} onChange
   */
  constructor(selectable, onChange) {
    this.#selectable = selectable;
    this.#onChange = onChange;
  }

  /** Rows on the current page are returned in the version that the user sees. */
  get hosts() {
    const shown = new Map(this.#selectable().map((host) => [host.name, host]));
    return [...this.#selected].map(([name, host]) => shown.get(name) ?? host);
  }

  /** @param {Host[]} hosts */
  replace(hosts) {
    this.#selected.clear();
    this.#set(hosts, true);
  }

  /**
   * @param {Host[]} hosts
   * @param {boolean} isSelected
   */
  #set(hosts, isSelected) {
    for (const host of hosts) {
      if (isSelected) this.#selected.set(nameOf(host), host);
      else this.#selected.delete(nameOf(host));
    }
    this.#onChange();
  }

  /** @param {Host} host */
  #rangeTo(host) {
    const rows = this.#selectable();
    const ends = [rows.findIndex(({ name }) => name === this.#anchor), rows.indexOf(host)];
    return ends.includes(-1) ? [host] : rows.slice(Math.min(...ends), Math.max(...ends) + 1);
  }

  /** @param {Host} host */
  #rowCheckbox(host) {
    const checked = this.#selected.has(nameOf(host));
    return h("input", {
      type: "checkbox",
      "aria-label": `Select ${host.name}`,
      checked,
      onclick: (event) => {
        this.#set(event.shiftKey ? this.#rangeTo(host) : [host], !checked);
        this.#anchor = nameOf(host);
      },
    });
  }

  #pageCheckbox() {
    const rows = this.#selectable();
    const checked = rows.length > 0 && rows.every((host) => this.#selected.has(nameOf(host)));
    return h("input", {
      type: "checkbox",
      "aria-label": "Select this page",
      checked,
      disabled: rows.length === 0,
      onclick: () => this.#set(rows, !checked),
    });
  }

  /** @returns {import("./table.js").Column} */
  get column() {
    return {
      title: "Select",
      control: () => this.#pageCheckbox(),
      cell: (host) => this.#selectable().includes(host) && this.#rowCheckbox(host),
    };
  }
}
