// Creates elements, and updates the page in place.
// Strings always become text nodes, never HTML, because clients choose their own host names.

const SVG_NAMESPACE = "http://www.w3.org/2000/svg";
const HANDLERS = /** @type {const} */ ([
  "onclick",
  "onsubmit",
  "oninput",
  "onchange",
  "onkeydown",
  "onfocus",
  "onblur",
  "onscroll",
  "onpointermove",
  "onpointerleave",
]);

/**
 * Attributes that are null, undefined or false are omitted. `data-key` identifies an element
 * across updates; an element whose key changes is created anew, which resets its form fields.
 * @typedef {Partial<Pick<GlobalEventHandlers, (typeof HANDLERS)[number]>> & Record<string, unknown>} Attributes
 */

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * Creates an SVG element.
 * @param {keyof SVGElementTagNameMap} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function svg(tag, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG_NAMESPACE, tag), attributes, children);
}

/** @param {...(string | false | null | undefined)} names */
export const classes = (...names) => names.filter(Boolean).join(" ") || null;

/**
 * Returns an element that is known to exist.
 * @param {string} id
 */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Updates the content of `region`. Existing nodes are reused, so the focus, typed text and
 * selected text survive. Handlers must therefore use `event.currentTarget`, not the element that
 * they were created with.
 * @param {Element} region
 * @param {...Child} children
 */
export function render(region, ...children) {
  patchChildren(region, h("div", {}, children));
}

/**
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 * @param {Child} children
 */
function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value == null || value === false) continue;
    if (name.startsWith("on")) Reflect.set(element, name, value);
    else element.setAttribute(name, value === true ? "" : String(value));
  }
  append(element, children);
  return element;
}

/**
 * An absent child leaves a comment behind, so that its siblings keep their positions.
 * @param {Element} parent
 * @param {Child} child
 */
function append(parent, child) {
  if (Array.isArray(child)) child.forEach((item) => append(parent, item));
  else if (child == null || child === false || child === "") parent.append(new Comment());
  else parent.append(child instanceof Node ? child : String(child));
}

/** @param {Node} node */
const keyOf = (node) =>
  (node instanceof Element && (node.getAttribute("data-key") ?? node.id)) || null;

/**
 * Pairs each wanted node with an existing one: by its key, or else by its position.
 * @param {Element} parent
 * @param {ChildNode[]} wanted
 */
function pair(parent, wanted) {
  const existing = [...parent.childNodes];
  const keyed = new Map(existing.map((node) => [keyOf(node), node]));
  return wanted.map((node, index) => {
    const key = keyOf(node);
    const match = key ? keyed.get(key) : existing[index];
    keyed.delete(key);
    return match?.nodeName === node.nodeName && keyOf(match) === key ? match : node;
  });
}

/**
 * @param {Element} parent
 * @param {Element} template
 */
function patchChildren(parent, template) {
  const wanted = [...template.childNodes];
  const nodes = pair(parent, wanted);
  const kept = new Set(nodes);
  for (const node of [...parent.childNodes]) if (!kept.has(node)) node.remove();

  let position = parent.firstChild;
  nodes.forEach((node, index) => {
    // Moving a node would drop its focus, so its siblings move around it instead.
    if (node === position || node.contains(document.activeElement)) position = node.nextSibling;
    else parent.insertBefore(node, position);
    if (node !== wanted[index]) patch(node, wanted[index]);
  });
}

/**
 * @param {Node} node
 * @param {Node} template
 */
function patch(node, template) {
  if (!(node instanceof Element && template instanceof Element)) {
    if (node.nodeValue !== template.nodeValue && !isSelected(node))
      node.nodeValue = template.nodeValue;
    return;
  }
  // Once the user has clicked a checkbox or an option, it no longer follows its attribute.
  if (node instanceof HTMLInputElement && node.defaultChecked !== template.hasAttribute("checked"))
    node.checked = !node.defaultChecked;
  if (
    node instanceof HTMLOptionElement &&
    !node.defaultSelected &&
    template.hasAttribute("selected")
  )
    node.selected = true;
  for (const { name, value } of template.attributes) {
    // The user opens and closes <details>.
    if (name !== "open" && node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  for (const name of node.getAttributeNames()) {
    if (name !== "open" && !template.hasAttribute(name)) node.removeAttribute(name);
  }
  for (const name of HANDLERS) Reflect.set(node, name, Reflect.get(template, name));
  patchChildren(node, template);
}

/** @type {Range | null} */
let selected = null;
// Reading the selection forces a layout, which is too slow to do for each node.
document.addEventListener("selectionchange", () => {
  const selection = getSelection();
  selected = selection && !selection.isCollapsed ? selection.getRangeAt(0) : null;
});

/** @param {Node} node */
const isSelected = (node) => selected?.intersectsNode(node) ?? false;
