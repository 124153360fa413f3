// Converts between the values of DHCP options and the text in a form field.

/** @param {unknown} item */
const isPlain = (item) => typeof item !== "object" && !String(item).includes(",");

/**
 * Lists are separated by commas. Values for which that would be ambiguous are written as JSON.
 * @param {unknown} value
 */
export function optionText(value) {
  if (value == null) return "";
  if (typeof value !== "object") return String(value);
  const isPlainList = Array.isArray(value) && value.length > 0 && value.every(isPlain);
  return isPlainList ? value.join(", ") : JSON.stringify(value);
}

/**
 * @param {string} text
 * @returns {unknown}
 */
function jsonOrText(text) {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/**
 * Reads a computed value as `optionText` shows it. Any other text is a constant.
 * @param {string} text
 */
export const computedOrText = (text) => (/^\{.*"compute"\s*:/.test(text) ? jsonOrText(text) : text);

/**
 * Text that does not fit the option is passed on as it is, so that the member explains the error.
 * @param {string} text
 * @param {Api["OptionName"]} [definition]
 * @param {unknown} [previous] determines the type if there is no definition
 */
export function parseOption(text, definition, previous) {
  const isList = definition?.is_list ?? Array.isArray(previous);
  const isJson = /^[[{]/.test(text) && (isList || typeof previous !== "string");
  if (isJson || computedOrText(text) !== text) return jsonOrText(text);

  const itemType = definition?.item_type ?? typeof [previous].flat()[0];
  /** @param {string} item */
  const parseItem = (item) => (itemType === "string" ? item : jsonOrText(item));
  if (!isList) return parseItem(text);

  // Spaces also separate numbers, addresses and domain names, but not free text or routes.
  const splitsAtSpaces = /^[^\s,]*[\d.][^\s,]*(,|$)/.test(definition?.example ?? "");
  return text
    .split(splitsAtSpaces ? /[\s,]+/ : /\s*,\s*/)
    .filter(Boolean)
    .map(parseItem);
}

/**
 * Describes the expected value. For free text, the API's example is only the name of the type.
 * @param {Api["OptionName"]} [definition]
 */
export function optionHint(definition) {
  if (!definition) return "Text or JSON";
  return definition.example === "text" ? "Text" : `Example: ${definition.example}`;
}
