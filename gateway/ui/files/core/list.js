// A list of any length, of which only the visible rows are drawn.
import {button, by_id, fill, h} from "./dom.js";
import {stringify_json} from "./json.js";

/** @typedef {{key: string, status?: string, gone?: boolean}} Row */

const phone = matchMedia("(max-width: 640px)");
const extra_rows = 6; // drawn above and below the visible ones, a frame later

/** @param {Element | undefined} node */
const controls = node => /** @type {HTMLElement[]} */ (node ? [...node.querySelectorAll("a, button")] : []);

/** @template {Row} T */
export class List {
  /**
   * @param {object} options
   * @param {string} options.label
   * @param {(row: T) => import("./dom.js").Child} options.draw Called again only when the row changes.
   * @param {(row: T) => string} options.place Where the row leads.
   * @param {(row: T) => T} [options.complete] Adds what is looked up only for visible rows.
   * @param {string} [options.kind] A CSS class.
   * @param {number} [options.phone_height] Of a row, as style.css has it for that class.
   */
  constructor({label, draw, place, complete = row => row, kind = "", phone_height = 52}) {
    this.phone_height = phone_height;
    this.draw = draw;
    this.place = place;
    this.complete = complete;
    /** @type {T[]} */
    this.rows = [];
    /** @type {Map<string, HTMLElement>} */
    this.drawn = new Map();
    /** @type {WeakMap<HTMLElement, string>} */
    this.contents = new WeakMap();
    /** @type {string | null} Null until the user moves: the first row counts as selected. */
    this.selected = null;
    /** @type {{top: number, selected: string | null} | null} */
    this.restored = null;
    /** @type {HTMLElement} */
    this.element = h("div", {class: `list ${kind}`, role: "list", "aria-label": label, hidden: true});
    this.empty = h("p", {class: "quiet"}, "Loading…");
    /** The element to insert. */
    this.whole = h("div", {}, this.element, this.empty);
    this.refresh = () => void requestAnimationFrame(() => this.render(true));
    window.addEventListener("scroll", this.refresh, {passive: true});
    window.addEventListener("resize", this.refresh);
  }

  close() {
    window.removeEventListener("scroll", this.refresh);
    window.removeEventListener("resize", this.refresh);
  }

  /** @param {T[]} rows @param {string} [empty] Why there are no rows, if there are none. */
  show(rows, empty = "") {
    this.rows = rows;
    this.element.style.height = `${this.top_of(rows.length)}px`;
    this.element.hidden = rows.length === 0;
    this.empty.hidden = rows.length > 0 || !empty;
    this.empty.textContent = empty;
    if (this.restored && rows.length > 0) {
      this.selected = this.restored.selected;
      window.scrollTo(0, this.restored.top);
      this.restored = null;
    }
    if (!rows.some(row => row.key === this.selected)) this.selected = null;
    this.render();
  }

  /** For `on_error`. Rows stay during an outage, but not once they are denied. @param {{status: number}} error */
  fail({status}) {
    if (status === 403) this.show([], "Permission denied.");
    else if (this.rows.length === 0) this.show([], "Could not be loaded.");
  }

  get row_height() {
    return phone.matches ? this.phone_height : 52;
  }

  /** In pixels from the top of the list. @param {number} position */
  top_of(position) {
    return position * this.row_height;
  }

  /** The inverse of top_of(). @param {number} top */
  position_at(top) {
    return Math.floor(top / this.row_height);
  }

  /** @returns {HTMLElement} */
  new_node() {
    return h("div", {role: "listitem"});
  }

  /** Tells screen readers where a row is among all. @param {HTMLElement} node @param {number} position */
  set_position(node, position) {
    node.setAttribute("aria-posinset", String(position + 1));
    node.setAttribute("aria-setsize", String(this.rows.length));
  }

  get current() {
    return this.selected ?? this.rows[0]?.key;
  }

  /** @param {boolean} [with_extra] Otherwise the extra rows follow with the next frame. */
  render(with_extra = false) {
    if (this.rows.length === 0 && this.drawn.size === 0) return;
    this.element.style.height = `${this.top_of(this.rows.length)}px`;
    const scrolled = Math.max(0, -this.element.getBoundingClientRect().top);
    const top = this.position_at(scrolled);
    const height = this.position_at(scrolled + window.innerHeight) - top + 1;
    const first = Math.max(0, top - extra_rows);
    const wanted = this.rows.slice(first, first + height + 2 * extra_rows);
    const focused = this.focused();
    this.remove_all_but(new Set(wanted.map(row => row.key)));
    let is_complete = true;
    /** @type {HTMLElement | null} */
    let previous = null;
    for (const [i, row] of wanted.entries()) {
      const position = first + i;
      if (!with_extra && !this.drawn.has(row.key) && (position < top || position > top + height)) {
        is_complete = false;
        continue;
      }
      const node = this.node_of(row, position);
      // Screen readers and Tab follow the order of the elements.
      /** @type {ChildNode | null} */
      const next = previous ? previous.nextSibling : this.element.firstChild;
      if (next !== node) this.element.insertBefore(node, next);
      previous = node;
    }
    if (!is_complete) this.refresh();
    if (focused && !this.element.contains(document.activeElement))
      (controls(this.drawn.get(focused.key))[focused.at] || by_id("view")).focus({preventScroll: true});
  }

  focused() {
    for (const [key, node] of this.drawn) {
      if (node.contains(document.activeElement))
        return {key, at: controls(node).findIndex(each => each === document.activeElement)};
    }
    return null;
  }

  /** @param {Set<string>} keys */
  remove_all_but(keys) {
    for (const [key, node] of this.drawn) {
      if (keys.has(key)) continue;
      node.remove();
      this.drawn.delete(key);
    }
  }

  /** @param {T} row @param {number} position */
  node_of(row, position) {
    /** @param {any} event */
    const onclick = event => {
      this.selected = row.key;
      if (!event.target.closest("a, button") && !String(getSelection())) this.open();
    };
    const node = this.drawn.get(row.key) || this.new_node();
    node.onclick = onclick;
    this.drawn.set(row.key, node);
    const complete = this.complete(row);
    const content = stringify_json(complete);
    if (this.contents.get(node) !== content) {
      this.contents.set(node, content);
      fill(node, this.draw(complete));
      node.className = `row ${row.status || ""}${row.gone ? " gone" : ""}`;
    }
    node.style.top = `${this.top_of(position)}px`;
    this.set_position(node, position);
    node.toggleAttribute("data-selected", row.key === this.current);
    return node;
  }

  /** @param {number} by */
  move(by) {
    const next = Math.min(this.rows.length - 1, Math.max(0, this.rows.findIndex(row => row.key === this.current) + by));
    if (next < 0) return;
    this.selected = this.rows[next].key;
    const top = this.element.getBoundingClientRect().top + this.top_of(next);
    const margin = 2 * this.row_height;
    if (top < margin) window.scrollBy(0, top - margin);
    else if (top > window.innerHeight - margin) window.scrollBy(0, top - window.innerHeight + margin);
    this.render();
    this.drawn.get(this.selected)?.querySelector("a")?.focus({preventScroll: true});
  }

  open() {
    const row = this.rows.find(each => each.key === this.current);
    if (row && !row.gone) location.hash = this.place(row);
  }
}

/** Keeps rows that vanish while the user looks, crossed out, until they are dismissed. @template {Row} T */
export class Memory {
  /** @param {() => void} changed */
  constructor(changed) {
    this.changed = changed;
    /** @type {T[]} */
    this.present = [];
    /** @type {Map<string, T>} */
    this.gone = new Map();
    this.dismiss_all = button("Dismiss all", () => this.dismiss([...this.gone.keys()]), {hidden: true});
  }

  /** @param {T[]} rows */
  take(rows) {
    const keys = new Set(rows.map(row => row.key));
    for (const row of this.present) if (!keys.has(row.key)) this.gone.set(row.key, {...row, gone: true});
    for (const key of this.gone.keys()) if (keys.has(key)) this.gone.delete(key);
    this.present = rows;
    this.dismiss_all.hidden = this.gone.size < 2;
  }

  /** A new array, in no order. */
  get rows() {
    return [...this.gone.values(), ...this.present];
  }

  /** @param {string[]} keys */
  dismiss(keys) {
    for (const key of keys) this.gone.delete(key);
    this.dismiss_all.hidden = this.gone.size < 2;
    this.changed();
  }

  /** @param {T} row @param {string} [word] */
  dismissal(row, word = "gone") {
    return (
      row.gone &&
      h(
        "span",
        {class: "ended"},
        `${word} `,
        button("Dismiss", () => this.dismiss([row.key])),
      )
    );
  }
}
