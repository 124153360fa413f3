// Splits TOML into tokens for highlighting. It accepts any text; the member does the validation.

/** @typedef {{text: string, kind?: "comment" | "table" | "key" | "string" | "literal"}} Token */

const TABLE = /^\s*\[\[?[A-Za-z_][\w.\s"'-]*\]\]?(?=\s*(#|$))/;
const TOKEN = /#.*|"""|'''|"(?:[^"\\]|\\.)*"?|'[^']*'?|[\w.:+-]+|[^#"'\w.:+-]+/sy;
const EQUALS = /\s*=/y;

/**
 * The remainder of a multi-line string in one line. The group is its closing delimiter.
 * @type {Record<string, RegExp>}
 */
const STRING_REST = { '"""': /(?:[^\\]|\\.?)*?(?:("{3,5})|$)/sy, "'''": /.*?(?:('{3,5})|$)/sy };

/**
 * @param {RegExp} pattern with the sticky flag
 * @param {string} line
 * @param {number} position
 */
function matchAt(pattern, line, position) {
  pattern.lastIndex = position;
  return pattern.exec(line) ?? [""];
}

/**
 * @param {string} text
 * @param {boolean} isAssigned
 * @returns {Token["kind"]}
 */
function kindOf(text, isAssigned) {
  if (text.startsWith("#")) return "comment";
  if (!/^["'\w.:+-]/.test(text)) return undefined;
  if (isAssigned) return "key";
  if (/^["']/.test(text)) return "string";
  return /^([+-]?\d|(true|false)$)/.test(text) ? "literal" : undefined;
}

/**
 * The texts of the tokens add up to the line.
 * @param {string} line
 * @param {string} open the delimiter of the multi-line string that the line starts in, or ""
 * @returns {{tokens: Token[], open: string}} `open` applies to the next line
 */
export function tokenize(line, open) {
  const table = (!open && TABLE.exec(line)?.[0]) || "";
  /** @type {Token[]} */
  const tokens = table ? [{ text: table, kind: "table" }] : [];
  for (let position = table.length; position < line.length;) {
    const [text, closing] = matchAt(open ? STRING_REST[open] : TOKEN, line, position);
    position += text.length;
    if (open) {
      tokens.push({ text, kind: "string" });
      if (closing) open = "";
    } else {
      tokens.push({ text, kind: kindOf(text, matchAt(EQUALS, line, position)[0] !== "") });
      if (text === '"""' || text === "'''") open = text;
    }
  }
  return { tokens, open };
}

/**
 * Returns the delimiter of the multi-line string that is open after these lines, or "".
 * @param {string[]} lines
 * @param {string} [open] the same, before the first line
 */
export const openStringAfter = (lines, open = "") =>
  lines.reduce((state, line) => (/"""|'''/.test(line) ? tokenize(line, state).open : state), open);
