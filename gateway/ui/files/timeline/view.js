// The timeline: a histogram of the changes over time, and a table of them in groups.
import {button, h, note, plural, redraw} from "../core/dom.js";
import {set_query} from "../core/route.js";
import {exactly_at} from "../core/times.js";
import {filter_controls, matching, range} from "./filters.js";
import {grouped} from "./groups.js";
import {Histogram, bars_of} from "./histogram.js";
import {History, retained_count} from "./history.js";
import {cells_of, detail_row, range_query} from "./rows.js";

const rows_per_page = 50;
const details_per_page = 20;
const heads = {time: "Time", subject: "Subject", state: "Change", cause: "Cause and author"};

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  /** @type {Map<string, number>} How many changes each expanded group shows. */
  const expanded = new Map(here.query.getAll("open").map(key => [key, details_per_page]));
  let rows_shown = rows_per_page;
  /** The index of the newest change that is shown. Later ones wait while the user reads. */
  let shown_index = 0;
  /** The end of the histogram, which also waits. */
  let now = Date.now();

  const history = new History(frame, () => draw(!is_reading()));
  const filters = filter_controls(refilter);
  const histogram = new Histogram((from, to) => set_range(range_query(from, to)), clear_range);
  const all_time = button("All time", clear_range);
  const newer = button("", show_newer, {class: "primary newer", hidden: true});
  const table = h("table", {"aria-label": "Changes", tabindex: -1, onclick: on_click});
  const more = button("Show more", () => {
    rows_shown += rows_per_page;
    draw(false);
  });
  const remarks = h("div");

  function is_reading() {
    const selection = getSelection();
    return (
      table.getBoundingClientRect().top < 0 ||
      Boolean(table.querySelector("[aria-expanded=true], :focus-visible")) ||
      Boolean(selection && !selection.isCollapsed && selection.containsNode(table, true))
    );
  }

  function show_newer() {
    draw(true);
    window.scrollTo(0, 0);
    table.focus({preventScroll: true});
  }

  function refilter() {
    rows_shown = rows_per_page;
    draw(true);
  }

  /** @param {{from: string, to: string}} query */
  function set_range(query) {
    set_query({...query, open: ""});
    refilter();
  }

  function clear_range() {
    set_range({from: "", to: ""});
  }

  // On the table, since redraw() keeps the listeners of rows that look the same.
  /** @param {MouseEvent} event */
  function on_click(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const key = target.closest("tbody")?.dataset.key;
    if (!key || target.closest("a") || !(target.closest("button") || getSelection()?.isCollapsed)) return;
    if (target.closest(".more button")) expanded.set(key, (expanded.get(key) ?? 0) + 5 * details_per_page);
    else if (!target.closest(".summary")) return;
    else if (!expanded.delete(key)) expanded.set(key, details_per_page);
    draw(false);
  }

  /** @param {import("./groups.js").Group} group */
  function rows_of(group) {
    const {key, changes, main} = group;
    const count = expanded.get(key) ?? 0;
    const time = h("time", {datetime: main[0].Time}, exactly_at(main[0].ms));
    const toggle = h("button", {type: "button", "aria-expanded": String(count > 0), title: "Raw output"}, time);
    const left = count > 0 ? changes.length - count : 0;
    return h(
      "tbody",
      {"data-key": key},
      h("tr", {class: "summary"}, h("td", {class: "time"}, toggle), cells_of(group)),
      changes.slice(0, count).map(detail_row),
      left > 0 &&
        h("tr", {class: "detail more"}, h("td", {colspan: 4}, h("button", {type: "button"}, `Show more of ${left}`))),
    );
  }

  /** What the table lacks, and why. @param {number} row_count */
  function remarks_of(row_count) {
    const {state, older, changes} = history;
    if (state === "loading") return ["Loading…"];
    const is_filtered = frame.has("filtered");
    const is_known = state === "loaded" && older === "loaded" && !frame.has("stale");
    const none = changes.length > 0 ? "No changes match." : "No changes have been recorded.";
    return [
      state === "failed" && `The timeline could not be ${changes.length > 0 ? "updated" : "loaded"}.`,
      row_count === 0 && is_known && (is_filtered ? "No matching changes are visible with your permissions." : none),
      row_count > rows_shown && `${plural(row_count - rows_shown, "older row is", "older rows are")} not shown.`,
      state === "loaded" && older === "loading" && "Loading older changes…",
      older === "failed" && "Older changes could not be loaded.",
      frame.has("stale") && "Recent changes may be missing.",
      is_filtered && "ACLs may hide some changes.",
      (changes.length === retained_count || is_filtered) &&
        `The servers keep only the latest ${retained_count} changes` +
          (is_filtered ? "." : `, since ${exactly_at(changes[changes.length - 1].ms)}.`),
    ];
  }

  /** @param {boolean} with_newer */
  function draw(with_newer) {
    if (with_newer || !shown_index) shown_index = history.changes[0]?.Index ?? 0;
    if (with_newer) now = Date.now();
    const all = matching(history.changes);
    const changes = all.filter(each => each.Index <= shown_index);
    const groups = grouped(changes);
    const {from, to} = range();

    filters.offer(history.changes);
    if (all_time === document.activeElement && !from && !to) table.focus({preventScroll: true});
    all_time.hidden = !from && !to;
    newer.hidden = all.length === changes.length;
    newer.textContent = `Show ${plural(all.length - changes.length, "new change")}`;

    // The axis does not depend on the other filters, so that their results can be compared.
    const end = to || Math.max(now, (history.changes[0]?.ms ?? 0) + 1, (from || 0) + 1);
    histogram.show(bars_of(all, from || Math.min(history.changes.at(-1)?.ms ?? end, end - 60000), end));
    histogram.element.hidden = history.changes.length === 0;

    const head = Object.entries(heads).map(([name, text]) => h("th", {scope: "col", class: name}, text));
    redraw(table, groups.length > 0 && h("thead", {}, h("tr", {}, head)), groups.slice(0, rows_shown).map(rows_of));
    more.hidden = groups.length <= rows_shown;
    redraw(remarks, note(remarks_of(groups.length).filter(Boolean).join(" ")));
  }

  frame.on_status(() => !newer.hidden && !is_reading() && draw(true));
  draw(true);
  return {
    element: h(
      "section",
      {class: "timeline"},
      h("div", {class: "head"}, h("h2", {}, "Timeline"), all_time, filters.elements),
      histogram.element,
      h("div", {class: "above"}, newer),
      h("div", {class: "events"}, table),
      h("div", {class: "buttons"}, more, remarks),
    ),
    search: "Filter changes",
    filter: refilter,
  };
}
