// Updates the document in place. Strings only ever become text nodes, never markup.

const SVG_TAGS = new Set(["svg", "g", "path", "circle", "text", "title"]);
const rendered = new WeakMap();

/**
 * Describes an element, as in h("a.muted", { href }, "text"). The attributes are optional, and
 * `key` identifies a row of a list. A child is a description, text, a real element or nothing.
 */
export function h(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const hasAttributes = children[0]?.constructor === Object && !children[0].tag;
  const { key, ...attributes } = hasAttributes ? children.shift() : {};
  if (classes.length) attributes.class = classes.join(" ");
  return { tag, selector, key, attributes, children: children.flat() };
}

/** Creates a real element, which later updates leave alone. */
export function element(description) {
  const parent = document.createElement("div");
  patch(parent, [description]);
  rendered.delete(parent.firstChild);
  return parent.firstChild;
}

let selectedRange = null;
// Asking for the selection during an update would force a layout for each node.
document.addEventListener("selectionchange", () => {
  selectedRange = getSelection().isCollapsed ? null : getSelection().getRangeAt(0);
});

export const isSelected = (node) =>
  Boolean(selectedRange && !selectedRange.collapsed && selectedRange.intersectsNode(node));
const isInUse = (node) => node.contains(document.activeElement) || isSelected(node);

/** Brings the answer to an action into view, wherever the user has scrolled to. */
export function reveal(selector) {
  document.querySelector(selector)?.scrollIntoView({ block: "nearest" });
}

/**
 * Makes the parent's children match. What has the focus is not moved, but goes when it is no longer
 * true. Selected text stays until it is released, and the header says so.
 */
export function patch(parent, children) {
  const wanted = new Map();
  children.forEach((child, index) => {
    if (!child && child !== 0) return;
    wanted.set(child instanceof Node ? child : `${child.selector} ${child.key ?? index}`, child);
  });
  const present = new Map();
  for (const node of [...parent.childNodes]) {
    const key = rendered.get(node)?.key ?? node;
    if (wanted.has(key)) present.set(key, node);
    else if (!isSelected(node)) node.remove();
  }
  let cursor = parent.firstChild;
  for (const [key, child] of wanted) {
    const node = present.get(key) ?? create(child);
    if (node !== child) update(node, key, child);
    if (node === cursor || (present.has(key) && isInUse(node))) cursor = node.nextSibling;
    else parent.insertBefore(node, cursor);
  }
}

function create(child) {
  if (child instanceof Node) return child;
  if (!child.tag) return document.createTextNode(child);
  return SVG_TAGS.has(child.tag)
    ? document.createElementNS("http://www.w3.org/2000/svg", child.tag)
    : document.createElement(child.tag);
}

function update(node, key, child) {
  const before = rendered.get(node)?.attributes ?? {};
  rendered.set(node, { key, attributes: child.attributes });
  if (!child.tag) {
    if (node.data !== String(child) && !isSelected(node)) node.data = child;
    return;
  }
  for (const name in { ...before, ...child.attributes }) {
    const value = child.attributes[name];
    if (value === before[name]) continue;
    if (name.startsWith("on")) node[name] = value;
    else if (value == null) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  patch(node, child.children);
}
