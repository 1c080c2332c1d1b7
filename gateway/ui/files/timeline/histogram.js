// Changes over time as bars, in which the pointer or the keyboard selects a time range.
import {h, plural, redraw} from "../core/dom.js";
import {at, duration, exactly_at} from "../core/times.js";
import {is_failure} from "./groups.js";

/** @typedef {{from: number, to: number, count: number, failures: number, has_label: boolean}} Bar `to` is exclusive. */

const bars_max = 72;
const labels_max = 8;
const day_ms = 86400000;
const steps_ms = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200].map(seconds => seconds * 1000);

/** @param {number} least */
const round_step = least => steps_ms.find(each => each >= least) ?? Math.ceil(least / day_ms) * day_ms;

/**
 * Bars that cover the range, and start at round local times.
 * @param {import("./groups.js").Change[]} changes @param {number} from @param {number} to
 * @returns {Bar[]}
 */
export function bars_of(changes, from, to) {
  const step = round_step((to - from) / bars_max);
  const label_step = round_step((to - from) / labels_max);
  const offset = new Date(to).getTimezoneOffset() * 60000;
  const start = Math.floor((from - offset) / step) * step + offset;
  const bars = Array.from({length: Math.max(1, Math.ceil((to - start) / step))}, (_, i) => ({
    from: start + i * step,
    to: start + (i + 1) * step,
    count: 0,
    failures: 0,
    has_label: (start + i * step - offset) % label_step < step,
  }));
  for (const change of changes) {
    const bar = bars[Math.floor((change.ms - start) / step)];
    if (bar) bar.count++;
    if (bar && is_failure(change)) bar.failures++;
  }
  return bars;
}

/** @param {Bar[]} bars */
function text_of(bars) {
  const sum = (/** @type {"count" | "failures"} */ name) => bars.reduce((total, bar) => total + bar[name], 0);
  const range = `${exactly_at(bars[0].from)} to ${exactly_at(bars[bars.length - 1].to)}`;
  return `${range}: ${plural(sum("count"), "change")}, ${plural(sum("failures"), "failure")}`;
}

export class Histogram {
  /** @param {(from: number, to: number) => void} select @param {() => void} clear */
  constructor(select, clear) {
    this.select = select;
    this.clear = clear;
    /** @type {Bar[]} */
    this.bars = [];
    /** @type {{anchor: number, cursor: number} | null} The marked bars, as times, which stay when the bars change. */
    this.mark = null;
    this.is_dragging = false;
    this.plot = h("div", {
      class: "plot",
      role: "slider",
      tabindex: 0,
      "aria-label": "Changes over time",
      "aria-describedby": "histogram-keys",
      "aria-valuemin": 0,
      onkeydown: event => this.on_key(event),
      onpointerdown: event => this.on_pointer(event),
      onpointermove: event => this.on_pointer(event),
      onpointerup: () => this.is_dragging && this.accept(),
      onpointerleave: () => this.unmark(),
      onblur: () => this.unmark(),
    });
    this.axis = h("div", {class: "axis", "aria-hidden": "true"});
    this.caption = h("span", {class: "caption"});
    const keys = h("span", {id: "histogram-keys"}, "Arrow keys move, Shift extends, Enter zooms in, Backspace resets");
    const legend = h("span", {class: "legend"}, h("i", {class: "failures"}), "Failures", h("i"), "Other changes");
    this.element = h(
      "figure",
      {class: "histogram"},
      this.plot,
      this.axis,
      h("figcaption", {}, this.caption, keys, legend),
    );
  }

  /** @param {Bar[]} bars */
  show(bars) {
    this.bars = bars;
    const most = Math.max(1, ...bars.map(bar => bar.count));
    /** @param {number} count @param {string} [name] */
    const segment = (count, name) => {
      const made = h("i", {class: name});
      made.style.height = `${(100 * count) / most}%`;
      return count > 0 && made;
    };
    redraw(
      this.plot,
      bars.map(bar => h("div", {}, segment(bar.count - bar.failures), segment(bar.failures, "failures"))),
    );
    const step = bars[0].to - bars[0].from;
    const label = step < 60000 ? exactly_at : (/** @type {number} */ ms) => at(new Date(ms).toISOString());
    redraw(
      this.axis,
      bars.map((bar, i) => h("span", {}, bar.has_label && i <= 0.85 * bars.length && label(bar.from))),
    );
    this.show_mark();
  }

  /** @param {number} ms */
  index_of(ms) {
    const found = this.bars.findIndex(bar => ms < bar.to);
    return found < 0 ? this.bars.length - 1 : found;
  }

  get marked() {
    if (!this.mark) return [];
    const ends = [this.index_of(this.mark.anchor), this.index_of(this.mark.cursor)];
    return this.bars.slice(Math.min(...ends), Math.max(...ends) + 1);
  }

  show_mark() {
    const {bars, marked, plot} = this;
    bars.forEach((bar, i) => plot.children[i].toggleAttribute("data-marked", marked.includes(bar)));
    const peak = bars.reduce((found, bar) => (bar.count > found.count ? bar : found));
    const most = peak.count
      ? `; at most ${peak.count} in ${duration(peak.to - peak.from)}, at ${exactly_at(peak.from)}`
      : "";
    const text = this.mark ? text_of(marked) : text_of(bars) + most;
    redraw(this.caption, text);
    plot.setAttribute("aria-valuetext", text);
    plot.setAttribute("aria-valuemax", String(bars.length));
    plot.setAttribute("aria-valuenow", String(this.mark ? this.index_of(this.mark.cursor) : bars.length));
  }

  /** @param {number} index @param {boolean} extend */
  move_to(index, extend) {
    const cursor = this.bars[Math.max(0, Math.min(this.bars.length - 1, index))].from;
    this.mark = {anchor: extend && this.mark ? this.mark.anchor : cursor, cursor};
    this.show_mark();
  }

  unmark() {
    this.mark = null;
    this.is_dragging = false;
    this.show_mark();
  }

  accept() {
    const {marked} = this;
    this.unmark();
    if (marked.length > 0) this.select(marked[0].from, marked[marked.length - 1].to);
  }

  /** @param {PointerEvent} event */
  on_pointer(event) {
    const {left, width} = this.plot.getBoundingClientRect();
    this.move_to(Math.floor(((event.clientX - left) / width) * this.bars.length), this.is_dragging);
    if (event.type !== "pointerdown" || event.button !== 0) return;
    this.is_dragging = true;
    this.plot.setPointerCapture(event.pointerId);
  }

  /** @param {KeyboardEvent} event */
  on_key(event) {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const {key, shiftKey} = event;
    const index = this.mark ? this.index_of(this.mark.cursor) : this.bars.length;
    const target = {ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: Infinity}[key];
    if (target !== undefined) this.move_to(target, shiftKey);
    else if (key === "Enter" || key === " ") this.accept();
    else if (key === "Backspace") this.clear();
    else if (key === "Escape" && this.mark) this.unmark();
    else return;
    event.preventDefault();
  }
}
