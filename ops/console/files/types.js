/* The types that several scripts share. No browser loads this file. */

/** @typedef {{region: HTMLElement, parameters: URLSearchParams, signal: AbortSignal, title: (text: string) => void, every: (seconds: number, refresh: () => Promise<unknown>) => void}} View */
/** @typedef {Record<string, any>} Json An object of the API; openapi.json has its keys. */

/**
 * @typedef {object} Column
 * @property {any} head
 * @property {string} [classes] `n` for numbers, `wide` for what a phone leaves out
 * @property {(row: Json) => any} [cell] the default is the value
 * @property {(row: Json) => string | number | null | undefined} [value] for order, filter and file; the default is the text of the cell
 * @property {string} [order] the parameter `sort`, if the member sorts the list
 */

/**
 * @typedef {object} ListSpec
 * @property {string} label
 * @property {Column[]} columns
 * @property {string} [key] tells the lists of one screen apart in its address
 * @property {string} [heading]
 * @property {boolean} [isBrief] a summary of a few rows, whose filter and export are links beside the heading
 * @property {string} [hint] the placeholder of the filter
 * @property {string} [empty]
 * @property {number} [size] rows on a page
 * @property {string[][]} [kinds] values and texts of a choice beside the filter
 * @property {(query: Json) => Promise<Json>} [load] reads a page from the member
 * @property {Column[]} [file] the columns of the CSV file, if they differ
 * @property {() => void} [redraw] draws the screen around the list
 */

export {};
