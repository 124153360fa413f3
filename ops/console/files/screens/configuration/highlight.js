// The visible copy of the editor's text, with colours and line numbers.
// Blocks that are out of view remain plain text, which wraps identically and is cheap to lay out.

import { h } from "../../lib/dom.js";
import { openStringAfter, tokenize } from "../../lib/toml.js";

/** @typedef {{first: number, lines: string[], text: string, open: string}} Block */

const BLOCK_LINES = 50;
/** A longer line would need thousands of elements. */
const HIGHLIGHTED_LENGTH_MAX = 5000;

/**
 * @param {string[]} lines
 * @param {string[]} before the lines of the file that precede them
 */
export function splitBlocks(lines, before) {
  /** @type {Block[]} */
  const blocks = [];
  let open = openStringAfter(before);
  for (let start = 0; start < lines.length; start += BLOCK_LINES) {
    const own = lines.slice(start, start + BLOCK_LINES);
    blocks.push({ first: before.length + start + 1, lines: own, text: own.join("\n"), open });
    open = openStringAfter(own, open);
  }
  return blocks;
}

/**
 * @param {Block} block
 * @param {number[]} errorLines
 */
function highlightedLines({ first, lines, open }, errorLines) {
  return lines.map((line, index) => {
    const result = tokenize(line, open);
    open = result.open;
    const content =
      line.length > HIGHLIGHTED_LENGTH_MAX
        ? line
        : result.tokens.map(({ text, kind }) =>
            kind ? h("span", { class: `toml-${kind}` }, text) : text,
          );
    const number = first + index;
    const attributes = { "data-line": number, class: errorLines.includes(number) && "critical" };
    return h("div", attributes, content, "\n");
  });
}

/**
 * The indexes of the first and last blocks in view.
 * @param {Element} scroller
 */
function blocksInView(scroller) {
  const { scrollTop, clientHeight } = scroller;
  const elements = /** @type {HTMLElement[]} */ ([...scroller.children]);
  return [scrollTop, scrollTop + clientHeight].map((y) =>
    elements.findLastIndex(({ offsetTop }) => offsetTop <= y),
  );
}

/**
 * @param {Block[]} blocks
 * @param {number[]} errorLines
 * @param {Element | null} scroller the result of the previous call, once it is on the page
 */
export function highlight(blocks, errorLines, scroller) {
  const [first, last] = scroller ? blocksInView(scroller) : [0, 0];
  const content = blocks.map((block, index) => {
    const isNear = first - 1 <= index && index <= last + 1;
    return h("div", {}, isNear ? highlightedLines(block, errorLines) : `${block.text}\n`);
  });
  // Screen readers and the browser's search use the text area instead.
  return h("div", { class: "highlighted", inert: true }, content);
}

/**
 * The distance of a line from the top of the text, in pixels.
 * @param {Element} scroller
 * @param {number} index of the line in the text area
 * @param {() => void} redraw
 */
export function offsetOfLine(scroller, index, redraw) {
  const block = /** @type {HTMLElement} */ (scroller.children[Math.floor(index / BLOCK_LINES)]);
  // The lines of a block have their own elements only while it is in view.
  scroller.scrollTop = block.offsetTop;
  redraw();
  return /** @type {HTMLElement} */ (block.children[index % BLOCK_LINES]).offsetTop;
}
