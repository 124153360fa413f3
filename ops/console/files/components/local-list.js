// A list of rows that the screen loads itself. The browser filters, sorts and pages them.

import { localPage } from "../lib/paging.js";
import { List } from "./list.js";

/** @template Row */
export class LocalList {
  /** @type {Row[]} */
  rows = [];
  #list;

  /**
   * @param {View} view
   * @param {Omit<import("./list.js").ListOptions<Row>, "load">} options
   */
  constructor(view, options) {
    this.#list = new List(view, {
      ...options,
      load: async (query) => localPage(this.rows, options.columns, query),
    });
  }

  /** @param {Row[]} rows */
  setRows(rows) {
    this.rows = rows;
    return this.#list.page.reload();
  }

  render() {
    return this.#list.render();
  }
}
