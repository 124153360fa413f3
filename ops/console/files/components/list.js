// A long list with a filter, sorting, paging and export. Its state is kept in the URL.

import { csvLine, downloadCsv } from "../lib/csv.js";
import { classes, h } from "../lib/dom.js";
import { count, number } from "../lib/format.js";
import { setParams } from "../lib/location.js";
import { button } from "./button.js";
import { select, valueOf } from "./form.js";
import { row } from "./layout.js";
import { emptyState, whenLoaded } from "./states.js";
import { table } from "./table.js";
import { toast } from "./toast.js";

/** @import { Page, PageQuery } from "../lib/paging.js" */
/** @import { Column } from "./table.js" */

export const PAGE_SIZE = 25;
const SHORT_LIST = 10;
const EXPORT_PAGE_SIZE = 10_000;
const TYPING_PAUSE_MS = 250;

/**
 * @template Row
 * @template {string} [Sort=string]
 * @typedef {object} ListOptions
 * @property {string} label
 * @property {Column<Row, Sort>[]} columns
 * @property {(row: Row) => string | number} rowKey
 * @property {(query: PageQuery<Sort>, filters: Record<string, string | undefined>, signal: AbortSignal) => Promise<Page<Row>>} load
 * @property {() => Child} empty shown if there are no rows, even without a filter
 * @property {string} [key] prefixes the URL parameters of a secondary list, which has no toolbar while it is short
 * @property {string} [placeholder]
 * @property {boolean} [searchable] false if the API cannot filter by text
 * @property {Array<{name: string, label: string, choices: import("./form.js").Choices}>} [filters] the default choice has the value ""
 * @property {Column<Row>[] | ((filters: Record<string, string | undefined>) => Column<Row>[])} [exportColumns]
 * @property {(filters: Record<string, string | undefined>) => {filters: Record<string, string | undefined>, note?: string}} [exportScope] narrows an export, and explains what is left out
 * @property {Page<Row>} [firstPage] saves a request if the caller has loaded it, unfiltered and unsorted
 * @property {boolean} [stacked]
 * @property {boolean} [isCountedElsewhere] hides the unfiltered total, which could contradict the screen's own count
 * @property {number} [pageSize]
 * @property {number} [seconds] the polling interval
 */

/**
 * @template Row
 * @template {string} [Sort=string]
 */
export class List {
  #view;
  #options;
  #timer = 0;
  #isChanging = false;
  #hasToolbar = false;

  /**
   * @param {View} view
   * @param {ListOptions<Row, Sort>} options
   */
  constructor(view, options) {
    this.#view = view;
    this.#options = options;
    this.page = view.load((signal) => this.#load(signal), options.seconds);
    view.signal.addEventListener("abort", () => clearTimeout(this.#timer));
  }

  /** @param {string} name */
  #qualify(name) {
    return this.#options.key ? `${this.#options.key}.${name}` : name;
  }

  /** @param {string} name */
  #param(name) {
    return this.#view.params.get(this.#qualify(name)) || undefined;
  }

  /**
   * The cursors that led to the current page.
   * @returns {string[]}
   */
  get #cursors() {
    return history.state?.[this.#qualify("cursors")] ?? [];
  }

  /** @returns {PageQuery<Sort>} */
  get #query() {
    const { columns, pageSize = PAGE_SIZE } = this.#options;
    return {
      text: this.#param("search"),
      sort: columns.find(({ sort }) => sort === this.#param("sort"))?.sort,
      descending: this.#param("descending") ? true : undefined,
      after: this.#cursors.at(-1),
      limit: pageSize,
    };
  }

  get #filters() {
    const { filters = [] } = this.#options;
    return Object.fromEntries(filters.map(({ name }) => [name, this.#param(name)]));
  }

  get #isFiltered() {
    return [this.#param("search"), ...Object.values(this.#filters)].some(Boolean);
  }

  /** @param {AbortSignal} signal */
  async #load(signal) {
    const cursors = this.#cursors;
    const { firstPage } = this.#options;
    const { sort, descending, after } = this.#query;
    if (firstPage && !(sort || descending || after || this.#isFiltered))
      return { ...firstPage, cursors };
    return { ...(await this.#options.load(this.#query, this.#filters, signal)), cursors };
  }

  /**
   * @param {Params} params
   * @param {string[]} [cursors]
   */
  async #change(params, cursors = []) {
    history.replaceState({ ...history.state, [this.#qualify("cursors")]: cursors }, "");
    for (const [name, value] of Object.entries(params))
      setParams({ [this.#qualify(name)]: value || null });
    this.#isChanging = true;
    this.#view.redraw();
    await this.page.reload();
    this.#isChanging = false;
    // The old rows do not match the new filter.
    if (this.page.error) this.page.data = undefined;
    this.#view.redraw();
  }

  /** Reloads the list from its first page. */
  rewind() {
    return this.#change({});
  }

  /**
   * Loads the first rows that match the filter, whichever page is shown.
   * @param {number} limit
   * @param {Record<string, string>} [filters] override those that the user has chosen
   */
  firstMatches(limit, filters) {
    const query = { ...this.#query, after: undefined, limit };
    return this.#options.load(query, { ...this.#filters, ...filters }, this.#view.signal);
  }

  /** Exports all rows that match the filter, in the order shown. */
  async #export() {
    const {
      label,
      load,
      columns,
      exportColumns = columns.filter(({ value }) => value),
    } = this.#options;
    const query = this.#query;
    const { filters, note } = this.#options.exportScope?.(this.#filters) ?? {
      filters: this.#filters,
    };
    const layout = Array.isArray(exportColumns) ? exportColumns : exportColumns(filters);
    const parts = [new Blob([csvLine(layout.map(({ title }) => title))])];
    let exported = 0;
    /** @type {string | undefined} */
    let after;
    do {
      const page = await load(
        { ...query, after, limit: EXPORT_PAGE_SIZE },
        filters,
        this.#view.signal,
      );
      parts.push(
        new Blob(page.items.map((item) => csvLine(layout.map(({ value }) => value?.(item))))),
      );
      exported += page.items.length;
      after = page.next ?? undefined;
      const rows = count(exported, "row");
      toast(after ? `Exported ${rows} so far. Stay on this page.` : [`Exported ${rows}. `, note]);
    } while (after);
    downloadCsv(label, parts);
  }

  #toolbar() {
    const { label, placeholder = "Filter", searchable = true, filters = [] } = this.#options;
    const search = h("input", {
      type: "search",
      "aria-label": `Filter ${label.toLowerCase()}`,
      placeholder,
      value: this.#param("search"),
      oninput: (event) => {
        clearTimeout(this.#timer);
        this.#timer = setTimeout(
          () => this.#change({ search: valueOf(event).trim() }),
          TYPING_PAUSE_MS,
        );
      },
    });
    const selects = filters.map(({ name, label, choices }) =>
      select(choices, {
        "aria-label": label,
        value: this.#param(name),
        onchange: (event) => this.#change({ [name]: valueOf(event) }),
      }),
    );
    const disabled = !this.page.data?.items.length;
    const save = button("Export CSV", () => this.#export(), { icon: "download", disabled });
    return h("div", { class: "toolbar" }, searchable && search, selects, save);
  }

  /** @param {Page<Row> & {cursors: string[]}} page */
  #pager({ items, next, total, cursors }) {
    const skipped = cursors.length * this.#query.limit;
    const range = items.length ? `${number(skipped + 1)}–${number(skipped + items.length)}` : "0";
    const isFirst = cursors.length === 0;
    const buttons = row(
      button("Previous", () => this.#change({}, cursors.slice(0, -1)), {
        small: true,
        disabled: isFirst,
      }),
      button("Next", () => next && this.#change({}, [...cursors, next]), {
        small: true,
        disabled: !next,
      }),
    );
    const hasPages = Boolean(next) || !isFirst;
    const mayCount = !this.#options.isCountedElsewhere || this.#isFiltered;
    const position = h(
      "span",
      { role: "status" },
      (hasPages || mayCount) && range,
      mayCount && total != null && ` of ${number(total)}`,
    );
    return h("div", { class: "pager" }, position, hasPages && buttons);
  }

  /** @param {Page<Row> & {cursors: string[]}} page */
  #rows(page) {
    if (!page.items.length && !page.cursors.length) {
      return this.#isFiltered
        ? emptyState("No matches", { text: "Try a different filter." })
        : this.#options.empty();
    }
    if (!this.#hasToolbar) return table(page.items, this.#options);
    const { sort, descending } = this.#query;
    /** @param {string} key */
    const change = (key) => this.#change({ sort: key, descending: key === sort && !descending });
    return [
      table(page.items, { ...this.#options, order: { sort, descending, change } }),
      this.#pager(page),
    ];
  }

  /** @param {Child} [actions] shown between the toolbar and the rows */
  render(actions) {
    const { key, label } = this.#options;
    const { items = [], next, cursors = [] } = this.page.data ?? {};
    const isLong = items.length > SHORT_LIST || Boolean(next) || cursors.length > 0;
    // Once shown, the toolbar stays, because it may have the focus.
    this.#hasToolbar ||= !key || isLong || this.#isFiltered;
    return h(
      "div",
      { class: classes("list", this.#isChanging && "changing"), "data-key": label },
      this.#hasToolbar && this.#toolbar(),
      actions,
      whenLoaded(this.page, (page) => this.#rows(page)),
    );
  }
}
