// Building elements. What servers and users wrote only ever becomes text: nothing makes HTML of it.

/** @typedef {Node | string | number | bigint | null | undefined | false | Children} Child */
/** @typedef {{length: number, [index: number]: Child}} Children An array; TypeScript's JSDoc cannot nest them. */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: any) => unknown)>} Attributes */

/** @param {Child[]} children @returns {(Node | string)[]} */
const flattened = children =>
  /** @type {any[]} */ (children)
    .flat(Infinity)
    .filter(child => child !== null && child !== undefined && child !== false && child !== "");

/** @template {Element} T @param {T} made @param {Attributes | undefined} attributes @param {Child[]} children */
function build(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (typeof value === "function") made.addEventListener(name.slice(2), value);
    else made.setAttribute(name, value === true ? "" : String(value));
  }
  made.append(...flattened(children));
  return made;
}

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} name @param {Attributes} [attributes] `onclick` and the like add listeners. @param {...Child} children
 */
export const h = (name, attributes, ...children) => build(document.createElement(name), attributes, children);

/**
 * @template {keyof SVGElementTagNameMap} K
 * @param {K} name
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export const svg = (name, attributes, ...children) =>
  build(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

/** replaceChildren() for nested arrays and empty values. @param {Element} element @param {...Child} children */
export const fill = (element, ...children) => element.replaceChildren(...flattened(children));

/** A user's text: its writing direction ends with it. @param {Child} text @param {Attributes} [attributes] */
export const user_text = (text, attributes) => h("bdi", attributes, text);

/** @param {Child} text */
export const tag = text => user_text(text, {class: "tag"});

/** @param {...Child} children */
export const quiet = (...children) => h("span", {class: "quiet"}, children);

/** @param {...Child} children A paragraph that says why there is nothing to show. */
export const note = (...children) => h("p", {class: "quiet"}, children);

/** @param {string} id An element of index.html. */
export const by_id = id => /** @type {HTMLElement} */ (document.getElementById(id));

/** A web URL within text, without the punctuation that follows it. */
export const url_pattern = /(https?:\/\/[^\s<>"']*[^\s<>"'.,:;!?)\]])/;

/** @param {string} href @param {...Child} children */
export const external_link = (href, ...children) =>
  h("a", {href, target: "_blank", rel: "noopener noreferrer"}, children);

/** @param {string} text A user's text, with its web URLs as links. */
export const linked = text =>
  user_text(text.split(url_pattern).map((piece, i) => (i % 2 ? external_link(piece, piece) : piece)));

/** @param {string} href @param {...Child} children */
export const link = (href, ...children) => h("a", {href}, children);

/** @param {Child} label @param {(event: MouseEvent) => unknown} onclick @param {Attributes} [attributes] */
export const button = (label, onclick, attributes) => h("button", {type: "button", onclick, ...attributes}, label);

/** @param {string} label @param {HTMLElement} control @param {Child} [hint] */
export const field = (label, control, hint) =>
  h("div", {class: "field"}, h("label", {}, h("span", {}, label), control), hint && h("small", {class: "quiet"}, hint));

/** @param {Child} title @param {...Child} children */
export const card = (title, ...children) => h("section", {}, title && h("h2", {}, title), children);

/** Summarizes a view. @param {Child} title @param {HTMLElement} more Its link. @param {...Child} children */
export const summary_card = (title, more, ...children) =>
  h("section", {}, h("div", {class: "head"}, h("h2", {}, title), more), children);

/** @param {string[]} heads @param {Child[][]} rows @param {Child} empty Shown instead of a table without rows. */
export function table(heads, rows, empty) {
  if (rows.length === 0) return note(empty);
  return h(
    "table",
    {},
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        heads.map(head => h("th", {scope: "col"}, head)),
      ),
    ),
    h(
      "tbody",
      {},
      rows.map(cells =>
        h(
          "tr",
          {},
          cells.map((cell, i) => h("td", {"data-head": heads[i]}, cell)),
        ),
      ),
    ),
  );
}

/**
 * Links to the parts of a view.
 * @param {string} label
 * @param {{name: string, href: string, current?: boolean}[]} all
 */
export const tabs = (label, all) =>
  h(
    "nav",
    {class: "tabs", "aria-label": label},
    all.map(({name, href, current}) => h("a", {href, "aria-current": current && "page"}, name)),
  );

/** "1 instance", "2 instances". @param {number} count @param {string} one @param {string} [many] */
export const plural = (count, one, many = `${one}s`) => `${count} ${count === 1 ? one : many}`;

/** @param {string} state passing, warning, critical, maintenance or unknown. @param {Child} [text] */
export const status = (state, text) => h("span", {class: `status ${state}`}, text || state);

/**
 * Replaces those children that have changed. Focus, and which `details[data-key]` are open, survive.
 * A child that looks the same keeps its old listeners.
 * @param {Element} element @param {...Child} children
 */
export function redraw(element, ...children) {
  const fresh = h("div", {}, children);
  /** @param {Element} parent */
  const details = parent => [...parent.querySelectorAll("details")].filter(each => each.dataset.key);
  const before = new Map(details(element).map(each => [each.dataset.key, each]));
  for (const each of details(fresh)) {
    const old = before.get(each.dataset.key);
    if (old?.className === each.className) each.open = old.open; // what starts failing opens
  }
  const controls = () => /** @type {HTMLElement[]} */ ([...element.querySelectorAll("a, button, summary")]);
  const focused = controls().findIndex(each => each === document.activeElement);
  const nodes = [...fresh.childNodes];
  nodes.forEach((node, i) => {
    const old = element.childNodes[i];
    if (!old) element.append(node);
    else if (!old.isEqualNode(node)) old.replaceWith(node);
  });
  while (element.childNodes.length > nodes.length) element.lastChild?.remove();
  if (focused >= 0 && !element.contains(document.activeElement)) controls()[focused]?.focus({preventScroll: true});
}
