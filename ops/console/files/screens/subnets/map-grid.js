// The grid of an address map. It is a single tab stop, in which the arrow keys move a cursor.

import { mono } from "../../components/text.js";
import { byId, classes, h } from "../../lib/dom.js";
import { navigate } from "../../lib/location.js";

/** @import { Cell } from "./map-cells.js" */

const ID_PREFIX = "map-cell-";

/** @param {Cell[]} cells */
const widthOf = (cells) => (cells.length > 256 ? 32 : 16);

/** @param {Cell} [cell] */
function open(cell) {
  if (cell?.href) navigate(cell.href);
}

/**
 * The index of the cell under the pointer, or -1.
 * @param {Event} event
 */
function indexAt(event) {
  const { id } = /** @type {Element} */ (event.target);
  return id.startsWith(ID_PREFIX) ? Number(id.slice(ID_PREFIX.length)) : -1;
}

/**
 * The index that a key moves the cursor to. It may be outside the grid.
 * @param {KeyboardEvent} event
 * @param {number} index
 * @param {Cell[]} cells
 */
function destination({ key, ctrlKey }, index, cells) {
  const width = widthOf(cells);
  const rowStart = index - (index % width);
  return {
    ArrowLeft: index - 1,
    ArrowRight: index + 1,
    ArrowUp: index - width,
    ArrowDown: index + width,
    Home: ctrlKey ? 0 : rowStart,
    End: (ctrlKey ? cells.length : Math.min(rowStart + width, cells.length)) - 1,
  }[key];
}

export class MapGrid {
  #cursor = 0;
  #view;

  /** @param {View} view */
  constructor(view) {
    this.#view = view;
  }

  /**
   * @param {number} index
   * @param {Cell[]} cells
   */
  #moveTo(index, cells) {
    if (index === this.#cursor || !cells[index]) return;
    this.#cursor = index;
    this.#view.redraw();
  }

  /**
   * @param {KeyboardEvent} event
   * @param {Cell[]} cells
   */
  #onKey(event, cells) {
    if (event.key === "Enter") return open(cells[this.#cursor]);
    const index = destination(event, this.#cursor, cells);
    if (index === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    this.#moveTo(index, cells);
    byId(ID_PREFIX + this.#cursor).scrollIntoView({ block: "nearest" });
  }

  /** @param {Cell[]} cells */
  #rows(cells) {
    const width = widthOf(cells);
    const squares = cells.map((cell, index) =>
      h("span", {
        id: ID_PREFIX + index,
        role: "gridcell",
        class: classes("swatch", cell.classes, index === this.#cursor && "current"),
        "aria-label": `${cell.name}: ${cell.status}`,
      }),
    );
    const rows = [];
    for (let start = 0; start < cells.length; start += width) {
      const label = h(
        "span",
        { class: "mono", "aria-hidden": "true" },
        cells[start].name.split("/")[0],
      );
      rows.push(h("div", { role: "row" }, label, squares.slice(start, start + width)));
    }
    return rows;
  }

  /** @param {Cell[]} cells */
  render(cells) {
    if (this.#cursor >= cells.length) this.#cursor = 0;
    const { name, status } = cells[this.#cursor];
    const grid = h(
      "div",
      {
        class: `address-map width-${widthOf(cells)}`,
        role: "grid",
        tabindex: 0,
        "aria-label": "Address map",
        "aria-activedescendant": ID_PREFIX + this.#cursor,
        onkeydown: (event) => this.#onKey(event, cells),
        onpointermove: (event) => this.#moveTo(indexAt(event), cells),
        onclick: (event) => open(cells[indexAt(event)]),
      },
      this.#rows(cells),
    );
    const readout = h("p", {}, mono(name), `: ${status}`);
    const keys = h("small", {}, "Arrow keys to move, Enter to open");
    return [grid, h("div", { class: "map-readout" }, readout, keys)];
  }
}
