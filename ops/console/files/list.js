/* Lists that can be sorted, filtered and exported. Their state is in the address of the page, so the back
 * button and links keep it. The member sorts long lists, and the browser all others. */

/** @import * as T from "./types.js" */
import { csvLine, download } from "./csv.js";
import { byId, done, h, show } from "./dom.js";
import { count, number, time } from "./words.js";

const PAGE = 50;
/** Rows in one call of an export. */
const EXPORT_PAGE = 10_000;
/** The filter counts when nothing was typed for this time, in milliseconds. */
const PAUSE = 250;
const MAC = /^(\w\w:){2}/;
/** It is made at the first comparison, because that takes some milliseconds.
 * @type {Intl.Collator | undefined} */
let collator;
let timer = 0;
/** The brief lists whose filter is shown. A list is made anew at each refresh, so it cannot know that itself. */
const opened = new Set();
addEventListener("hashchange", () => opened.clear());

/** @type {(column: T.Column, row: T.Json) => string | number} */
const valueOf = (column, row) => (column.value ? column.value(row) : h("p", {}, column.cell?.(row)).textContent) ?? "";

/** @type {(one: string | number, other: string | number) => number} */
function compare(one, other) {
  if (one === "" || other === "") return Number(one === "") - Number(other === "");
  if (typeof one === "number" || typeof other === "number") return Number(one) - Number(other);
  collator ??= new Intl.Collator("en", { numeric: true });
  return MAC.test(one) && MAC.test(other) ? Number(one > other) - Number(one < other) : collator.compare(one, other);
}

/** A column of times. Files get them in UTC.
 * @type {(head: string, seconds: (row: T.Json) => ?number, more?: Partial<T.Column>) => T.Column} */
export const timeColumn = (head, seconds, more) => ({
  head, classes: "t", cell: row => time(seconds(row)),
  value: row => seconds(row) == null ? "" : `${new Date(Number(seconds(row)) * 1000).toISOString().slice(0, 19)}Z`, ...more,
});

export class List {
  /** @param {T.ListSpec} spec
   * @param {T.Json[]} [rows] all rows, unless `spec.load` reads them */
  constructor(spec, rows = []) {
    this.spec = spec;
    this.rows = rows;
    this.id = `list-${spec.key ?? ""}`;
    /** @type {?T.Json} */
    this.page = null;
    this.calls = 0;
    this.isExporting = false;
  }

  /** @param {string} name */
  parameter(name) {
    return this.spec.key ? `${this.spec.key}.${name}` : name;
  }

  get query() {
    const parameters = new URLSearchParams(location.hash.split("?")[1]);
    const [text, kind, sort, descending, after] = ["search", "kind", "sort", "descending", "after"].map(name => parameters.get(this.parameter(name)));
    return { text, kind, sort, descending, after };
  }

  /** @param {Record<string, ?string>} changes */
  async set(changes) {
    const [screen, query] = location.hash.split("?"), parameters = new URLSearchParams(query);
    for (const [name, value] of Object.entries({ after: null, ...changes })) {
      if (value) parameters.set(this.parameter(name), value);
      else parameters.delete(this.parameter(name));
    }
    history.replaceState(null, "", `${screen || "#now"}?${parameters}`);
    await this.refresh().catch(error => error.name === "AbortError" || done(h("b", { class: "bad" }, "Not shown. "), error.message));
  }

  async refresh() {
    const call = ++this.calls, page = await this.spec.load?.({ ...this.query, limit: this.spec.size ?? PAGE });
    if (call !== this.calls) return;
    this.page = page ?? null;
    this.draw();
  }

  draw() {
    if (this.spec.redraw) this.spec.redraw();
    else if (byId(this.id)) show(byId(this.id), this.parts());
  }

  /** Sorts and filters the rows that the browser has.
   * @param {T.Json} query */
  select({ text, sort, descending, after, limit }) {
    const { columns } = this.spec, words = String(text ?? "").toLowerCase().split(/\s+/).filter(Boolean);
    let rows = !words.length ? this.rows : this.rows.filter(row => {
      const all = columns.map(column => valueOf(column, row)).join(" ").toLowerCase();
      return words.every(word => all.includes(word));
    });
    const column = columns.find(column => column.head === sort);
    if (column) rows = rows.map(row => ({ row, value: valueOf(column, row) })).sort((one, other) => compare(one.value, other.value) * (descending ? -1 : 1)).map(({ row }) => row);
    const start = Number(after) || 0;
    return { items: rows.slice(start, start + limit), total: rows.length, next: start + limit < rows.length ? String(start + limit) : null };
  }

  /** Saves all rows that the filter leaves, in the order that is shown. */
  async save() {
    const { label, load, columns, file = columns.filter(column => typeof column.head === "string" && column.head) } = this.spec;
    /** @type {BlobPart[]} */
    const parts = [csvLine(file.map(column => column.head))];
    /** @type {T.Json} */
    const query = { ...this.query, after: null, limit: EXPORT_PAGE };
    let saved = 0;
    this.isExporting = true;
    this.draw();
    try {
      do {
        const page = load ? await load(query) : this.select(query);
        parts.push(new Blob(page.items.map((/** @type {T.Json} */ row) => csvLine(file.map(column => valueOf(column, row))))));
        saved += page.items.length;
        query.after = page.next;
        done(page.next ? `Exporting: ${number(saved)}${page.total ? ` of ${number(page.total)}` : ""} rows. Stay on this page.` : `${count(saved, "row")} exported.`);
      } while (query.after);
      download(label, parts);
    } catch (error) {
      done(h("b", { class: "bad" }, "Not exported. "), /** @type {Error} */ (error).message);
    }
    this.isExporting = false;
    this.draw();
  }

  node() {
    return h("div", { id: this.id, class: "list" }, this.parts());
  }

  /** @param {T.Column} column */
  head({ head, classes, order }) {
    const sort = this.spec.load ? order : typeof head === "string" && head, { query } = this;
    const isChosen = query.sort === sort, onclick = () => this.set({ sort: sort || null, descending: isChosen && !query.descending ? "true" : null });
    return h("th", { class: classes, scope: "col", "aria-sort": isChosen && (query.descending ? "descending" : "ascending") },
      sort ? h("button", { type: "button", class: "sort", onclick }, head) : head);
  }

  parts() {
    const { label, heading, columns, hint, kinds, load, isBrief, empty = "None.", size = PAGE } = this.spec, { query } = this;
    const page = load ? this.page : this.select({ ...query, limit: size });
    const isFiltered = Boolean(query.text || query.kind);
    const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => {
      clearTimeout(timer);
      opened.add(label);
      timer = setTimeout(() => target.isConnected && this.set({ search: target.value.trim() }), PAUSE);
    };
    const onchange = (/** @type {{target: HTMLSelectElement}} */ { target }) => this.set({ kind: target.value });
    const row = (/** @type {T.Json} */ item) => h("tr", {}, columns.map(column => h("td", { class: column.classes }, (column.cell ?? column.value)?.(item))));
    const openFilter = () => {
      opened.add(label);
      this.draw();
      byId(this.id)?.querySelector("input")?.focus();
    };
    // The member does not count IPv6 leases.
    const hasRows = (page?.total ?? page?.items.length) > 0;
    const hasTools = page && (hasRows || isFiltered || kinds), isFolded = isBrief && !isFiltered && !opened.has(label);
    const exporter = hasRows && h("button", { type: "button", class: isFolded && "link", "aria-label": `Export CSV: ${label}`, disabled: this.isExporting, onclick: () => this.save() }, this.isExporting ? "Exporting…" : "Export CSV");
    return [
      heading && h("div", { class: "title" }, h("h2", {}, heading),
        hasTools && isFolded && [h("button", { type: "button", class: "link", "aria-label": `Filter: ${label}`, onclick: openFilter }, "Filter"), exporter]),
      hasTools && !isFolded && h("div", { class: "row tools" },
        h("input", { type: "search", "aria-label": `Filter: ${label}`, placeholder: hint ?? "Filter", value: query.text, oninput }),
        kinds && h("select", { "aria-label": `Kind: ${label}`, onchange }, kinds.map(([value, text]) => h("option", { value, selected: value === (query.kind ?? "") }, text))),
        h("small", { role: "status" }, page.total == null ? "Too many to sort. Filter by a whole address, MAC or DUID, or the start of a host name." : count(page.total, "row")),
        exporter),
      page?.items.length ? h("div", { class: "scroll" }, h("table", { "aria-label": label }, h("thead", {}, h("tr", {}, columns.map(column => this.head(column)))), h("tbody", {}, page.items.map(row))))
        : h("p", { class: "soft" }, !page ? "Loading…" : isFiltered ? "Nothing matches." : empty),
      (query.after || page?.next) && h("p", { class: "row" },
        query.after && h("button", { type: "button", onclick: () => this.set({}) }, "First page"),
        page?.next && h("button", { type: "button", onclick: () => this.set({ after: page.next }) }, "Next")),
    ];
  }
}

/** A list whose rows the browser has.
 * @type {(spec: T.ListSpec, rows: T.Json[]) => Element} */
export const listOf = (spec, rows) => new List(spec, rows).node();
