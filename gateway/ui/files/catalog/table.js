// A list with columns, whose headers sort it. The order is `sort` in the URL: a column's key, with "-" to reverse it.
import {button, h, redraw} from "../core/dom.js";
import {List} from "../core/list.js";
import {here, set_query} from "../core/route.js";

/** @typedef {import("../core/dom.js").Child} Child */
/**
 * @template T
 * @typedef {object} Column
 * @property {string} key
 * @property {string} title
 * @property {string} width A track of a CSS grid.
 * @property {(row: T) => Child} cell
 * @property {(rows: T[], sign: number) => T[]} [sort] With a sign of -1, in reverse. It may change the array.
 * @property {boolean} [descends] Whether its order, unless reversed, has the largest first.
 */

// In pixels, as in service.css.
const row_height = 34;
const remark_height = 20;
const default_sort = "health";

/** Explicit roles, because browsers drop those of a table that is laid out as a grid.
 * @template {import("../core/list.js").Row} T @extends {List<T>} */
export class Table extends List {
  /**
   * @param {object} options
   * @param {string} options.label
   * @param {string} options.kind A CSS class.
   * @param {(row: T) => string} options.place
   * @param {(row: T) => T} options.complete
   * @param {() => void} options.sorted Called when the user has chosen another order.
   * @param {(row: T) => boolean} [options.has_remark] Whether the row has a second line.
   * @param {(row: T) => Child} [options.remark]
   */
  constructor({label, kind, place, complete, sorted, has_remark = () => false, remark}) {
    /** @param {T} row */
    const draw = row =>
      this.columns.map(({cell}, i) =>
        h(
          "td",
          {role: "cell"},
          cell(row),
          i === this.columns.length - 1 && has_remark(row) && h("div", {class: "remark"}, remark?.(row)),
        ),
      );
    super({label, place, complete, draw});
    this.sorted = sorted;
    this.has_remark = has_remark;
    /** @type {Column<T>[]} */
    this.columns = [];
    /** Of each row, and of the table's end. */
    this.tops = [0];
    /** @type {(() => void) | undefined} */
    this.before_render = undefined;
    this.head = h("tr", {role: "row", "aria-rowindex": 1});
    const body = h("tbody", {role: "rowgroup"});
    const head = h("thead", {role: "rowgroup"}, this.head);
    this.table = h("table", {role: "table", "aria-label": label, hidden: true}, head, body);
    this.element.replaceWith(h("div", {class: `sortable ${kind}`}, this.table));
    this.element = body;
  }

  /** @param {Column<T>[]} columns */
  set_columns(columns) {
    if (String(columns.map(each => each.key)) !== String(this.columns.map(each => each.key)))
      this.contents = new WeakMap();
    this.columns = columns;
    this.table.style.setProperty("--columns", columns.map(each => each.width).join(" "));
  }

  get order() {
    const sort = here.query.get("sort") || "";
    const column = this.columns.find(each => each.sort && each.key === sort.replace(/^-/, ""));
    return column ? {key: column.key, sign: sort.startsWith("-") ? -1 : 1} : {key: default_sort, sign: 1};
  }

  /** @param {Column<T>} column */
  header({key, title, sort, descends}) {
    const choose = () => {
      const sort = this.order.key === key && this.order.sign > 0 ? `-${key}` : key;
      set_query({sort: sort === default_sort ? "" : sort});
      this.sorted();
    };
    const direction = this.order.sign > 0 === Boolean(descends) ? "descending" : "ascending";
    return h(
      "th",
      {role: "columnheader", "aria-sort": this.order.key === key && direction},
      sort ? button(title, choose, {"data-key": key, title: `Sort by ${title}`}) : title,
    );
  }

  /** Sorts the rows. @override @param {T[]} rows @param {string} [empty] */
  show(rows, empty) {
    const {key, sign} = this.order;
    const sorted = this.columns.find(each => each.key === key)?.sort?.(rows, sign) || rows;
    let top = 0;
    this.tops = [0, ...sorted.map(row => (top += row_height + (this.has_remark(row) ? remark_height : 0)))];
    redraw(
      this.head,
      this.columns.map(each => this.header(each)),
    );
    this.table.hidden = rows.length === 0;
    this.table.setAttribute("aria-rowcount", String(rows.length + 1));
    super.show(sorted, empty);
  }

  /**
   * Runs `update`, and scrolls so that the rows in view stay where they are. It follows their median, not any one row,
   * whose change may have sent it far away.
   * @param {() => void} update Calls show().
   */
  keep_in_place(update) {
    const scrolled = -this.element.getBoundingClientRect().top;
    if (scrolled <= 0) return update();
    const first = this.position_at(scrolled);
    const visible = this.rows.slice(first, this.position_at(scrolled + window.innerHeight));
    const before = new Map(visible.map((row, i) => [row.key, this.tops[first + i]]));
    this.before_render = () => {
      /** @type {number[]} */
      const shifts = [];
      this.rows.forEach((row, i) => before.has(row.key) && shifts.push(this.tops[i] - Number(before.get(row.key))));
      if (shifts.length === 0) return;
      const shift = shifts.sort((a, b) => a - b)[shifts.length >> 1];
      window.scrollBy(0, this.element.getBoundingClientRect().top + scrolled + shift);
    };
    update();
    this.before_render = undefined;
  }

  /** @override @param {boolean} [with_extra] */
  render(with_extra) {
    this.before_render?.();
    super.render(with_extra);
  }

  /** @override @param {number} position */
  top_of(position) {
    return this.tops[position];
  }

  /** @override @param {number} top */
  position_at(top) {
    const next = this.tops.findIndex(each => each > top);
    return next < 0 ? this.rows.length : next - 1;
  }

  /** @override */
  new_node() {
    return h("tr", {role: "row"});
  }

  /** @override @param {HTMLElement} node @param {number} position */
  set_position(node, position) {
    node.setAttribute("aria-rowindex", String(position + 2));
    node.style.height = `${this.tops[position + 1] - this.tops[position]}px`;
  }
}
