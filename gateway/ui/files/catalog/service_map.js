// One cell for each service. The map is a single tab stop, and a cell keeps its place while the view is open.
import {fill, h, quiet, user_text} from "../core/dom.js";
import {by_text} from "../core/health.js";
import {place} from "../core/route.js";

/** @typedef {{name: string, status: string, text: string}} Cell */

const tiles_max = 32; // with more services, cells have no room for names
const large_max = 400;
const added_per_task = 500;

/** @param {Cell} cell */
const content = ({name, text}) => [user_text(name), " ", quiet(text)];

/** @param {Cell} cell */
const label = ({name, status, text}) => `${name}: ${text}${/^(passing|gone)$/.test(status) ? "" : `, ${status}`}`;

/** @param {Cell} cell */
export const cell_link = cell =>
  h("a", {href: place("service", cell.name), "data-health": cell.status, title: label(cell)}, content(cell));

export class ServiceMap {
  /** @param {import("../core/frame.js").Frame} frame */
  constructor(frame) {
    /** @type {Map<string, {cell: Cell | null, element: HTMLAnchorElement}>} A service that is gone leaves a gap. */
    this.slots = new Map();
    this.is_dense = false;
    /** @type {HTMLElement | null} */
    this.tab_stop = null;
    /** The service that the caption describes. */
    this.pointed = "";
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.timer = undefined;
    this.caption = h("p", {class: "caption", "aria-hidden": "true"});
    this.grid = h("div", {
      role: "toolbar",
      "aria-label": "Health of each service. Arrow keys move between services.",
      onkeydown: event => this.on_key(event),
      onpointerover: event => this.describe(event.target.dataset.name ?? this.pointed),
      onfocusin: event => {
        this.set_tab_stop(event.target);
        this.describe(event.target.dataset.name);
      },
    });
    this.element = h("div", {}, this.grid, this.caption);
    frame.on_close(() => clearTimeout(this.timer));
  }

  /** @param {Cell[]} cells */
  show(cells) {
    clearTimeout(this.timer);
    const size = Math.max(cells.length, this.slots.size);
    const was_dense = this.is_dense;
    this.is_dense = size > tiles_max;
    this.grid.className = this.is_dense ? `cells${size > large_max ? " small" : ""}` : "tiles";
    this.caption.hidden = !this.is_dense;
    this.element.hidden = cells.length === 0;

    const wanted = new Map(cells.map(cell => [cell.name, cell]));
    const gaps = [...this.slots.keys()].filter(name => !wanted.has(name));
    const added = cells.filter(cell => !this.slots.has(cell.name)).sort((a, b) => by_text(a.name, b.name));
    for (const {name} of added.slice(0, added_per_task)) this.add(name, gaps.pop());
    if (added.length > added_per_task) this.timer = setTimeout(() => this.show(cells));

    for (const [name, slot] of this.slots) {
      const cell = wanted.get(name) ?? null;
      const is_same = cell?.status === slot.cell?.status && cell?.text === slot.cell?.text;
      slot.cell = cell;
      if (!is_same || was_dense !== this.is_dense) this.draw(slot.element, name, cell);
    }
    this.set_tab_stop(this.tab_stop ?? this.grid.querySelector("a"));
    this.describe(this.pointed);
  }

  /** @param {string} name @param {string} [gap] The name of a service that is gone, whose place it takes. */
  add(name, gap = "") {
    const element = this.slots.get(gap)?.element ?? this.grid.appendChild(h("a", {tabindex: -1}));
    element.href = place("service", name);
    element.dataset.name = name;
    this.slots.delete(gap);
    this.slots.set(name, {cell: null, element});
  }

  /** @param {HTMLElement} element @param {string} name @param {Cell | null} cell */
  draw(element, name, cell) {
    const shown = cell ?? {name, status: "gone", text: "no longer listed"};
    element.dataset.health = shown.status;
    element.title = element.ariaLabel = label(shown);
    if (!this.is_dense) fill(element, content(shown));
    else if (element.firstChild) fill(element);
  }

  /** @param {string} name */
  describe(name) {
    this.pointed = name;
    const cell = this.slots.get(name)?.cell;
    fill(this.caption, cell ? content(cell) : quiet("Each cell is a service. Point at one, or use the arrow keys."));
  }

  /** @param {HTMLElement | null} element */
  set_tab_stop(element) {
    if (this.tab_stop) this.tab_stop.tabIndex = -1;
    if (element) element.tabIndex = 0;
    this.tab_stop = element;
  }

  /** @param {KeyboardEvent} event */
  on_key(event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const all = [...this.grid.querySelectorAll("a")];
    const at = all.findIndex(each => each === event.target);
    const columns = getComputedStyle(this.grid).gridTemplateColumns.split(" ").length;
    const next = {
      ArrowLeft: at - 1,
      ArrowRight: at + 1,
      ArrowUp: at - columns,
      ArrowDown: at + columns,
      Home: 0,
      End: all.length - 1,
    }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    all[next]?.focus();
  }
}
