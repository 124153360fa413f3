// The address map of a subnet or prefix pool, as a grid or a table.

import { segmented } from "../../components/button.js";
import { select, valueOf } from "../../components/form.js";
import { card } from "../../components/layout.js";
import { emptyState, whenLoaded } from "../../components/states.js";
import { table } from "../../components/table.js";
import { link, mono } from "../../components/text.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";
import { number } from "../../lib/format.js";
import { setParams, subnetHref } from "../../lib/location.js";
import { KINDS } from "./kinds.js";
import { countStates, describeCells, joinRanges } from "./map-cells.js";
import { MapGrid } from "./map-grid.js";
import { selectorOf } from "./requests.js";

/** @typedef {Api["PoolMap"] & {described: import("./map-cells.js").Cell[]}} AddressMap */

const POLL_SECONDS = 30;
const LAYOUTS = /** @type {const} */ ([
  ["grid", "Grid"],
  ["table", "Table"],
]);

/**
 * An IPv4 subnet has one map. For IPv6, there is one for each range of limited size.
 * @param {Api["Utilization"]} subnet
 * @param {string} range
 * @param {AbortSignal} signal
 * @returns {Promise<Api["PoolMap"][]>}
 */
async function loadMaps(subnet, range, signal) {
  if (subnet.kind !== "subnet4")
    return (await api.get("/v1/address-map6", { query: selectorOf(subnet), signal })).items;
  const query = { prefix: range, vpn: subnet.vpn };
  const { items, cell_size } = await api.get("/v1/address-map", { query, signal });
  return [{ range, length: 32, cell_size, cells: items }];
}

/**
 * The key figures are measured at a different moment, so only a part of a subnet shows its counts.
 * @param {AddressMap} map
 * @param {string} units
 * @param {boolean} isPart
 */
function legend({ cells, cell_size }, units, isPart) {
  const entries = countStates(cells).map(({ state, label, total }) => {
    const swatch = cell_size === 1 && h("span", { class: `swatch ${state}` });
    if (isPart) return h("li", {}, swatch, `${label} `, h("strong", {}, number(total)));
    return swatch && h("li", {}, swatch, label);
  });
  const blockKey = cell_size > 1 && [
    h("li", {}, h("span", { class: "swatch leased" }), "Used"),
    cells.some(({ held }) => held) &&
      h("li", {}, h("span", { class: "swatch has-held" }), "Some held"),
  ];
  const scale = cell_size > 1 && h("li", {}, `${number(cell_size)} ${units} per cell`);
  return h("ul", { class: "map-legend" }, entries, blockKey, scale);
}

/** @param {AddressMap} map */
const rangeTable = ({ described, cell_size }) =>
  table(cell_size === 1 ? joinRanges(described) : described, {
    label: "Address ranges",
    columns: [
      { title: "Range", cell: rangeCell },
      { title: "State", value: ({ status }) => status },
    ],
  });

/** @param {ReturnType<typeof joinRanges>[number]} range */
function rangeCell({ name, last, href }) {
  const text = mono(last ? `${name} – ${last}` : name);
  return href ? link(href, text) : text;
}

/**
 * Returns the function that draws the card.
 * @param {View} view
 * @param {Api["Utilization"]} subnet
 */
export function mapCard(view, subnet) {
  const part = view.params.get("part");
  const grid = new MapGrid(view);
  const maps = view.load(async (signal) => {
    const items = await loadMaps(subnet, part ?? subnet.prefix, signal);
    return items.map((map) => ({ ...map, described: describeCells(map, subnet) }));
  }, POLL_SECONDS);
  const layout = () => (view.params.get("map") === "table" ? "table" : "grid");

  /** @param {Params} params */
  function choose(params) {
    setParams(params);
    view.redraw();
  }

  /** @param {AddressMap[]} items */
  function content(items) {
    if (items.length === 0) return emptyState("No pool to map");
    const map = items.find(({ range }) => range === view.params.get("range")) ?? items[0];
    const picker = select(
      items.map(({ range }) => [range, range]),
      {
        "aria-label": "Pool range",
        value: map.range,
        onchange: (event) => choose({ range: valueOf(event) }),
      },
    );
    const body = layout() === "grid" ? grid.render(map.described) : rangeTable(map);
    return [items.length > 1 && picker, legend(map, KINDS[subnet.kind].units, Boolean(part)), body];
  }

  return () => {
    // An unlimited pool, such as a /64, has no map.
    if (subnet.kind !== "subnet4" && !subnet.size && !maps.data?.length) return null;
    const actions = [
      part && link(subnetHref(subnet), "Whole subnet"),
      segmented("Map layout", LAYOUTS, layout(), (map) => choose({ map })),
    ];
    return card(
      { title: part ? `Address map of ${part}` : "Address map", actions },
      whenLoaded(maps, content),
    );
  };
}
