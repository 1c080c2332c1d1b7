// The latest changes as a compact table. Its styles are in timeline/changes.css.
import {h, note} from "../core/dom.js";
import {place} from "../core/route.js";
import {recent_count} from "../core/timeline.js";
import {at} from "../core/times.js";
import {change_of, grouped} from "../timeline/groups.js";
import {cells_of, range_query} from "../timeline/rows.js";

const without_entries = {
  loading: "Loading…",
  failed: "The timeline could not be loaded.",
  filtered: "No changes are visible with your permissions.",
  complete: "No changes have been recorded.",
};

/** The time leads to the same row of the timeline, expanded. @param {import("../timeline/groups.js").Group} group */
function row_of(group) {
  const {key, changes, main} = group;
  const href = place("timeline", "", {...range_query(changes[changes.length - 1].ms, changes[0].ms + 1), open: key});
  const time = h("time", {datetime: main[0].Time}, at(main[0].Time));
  return h("tr", {}, h("td", {class: "time"}, h("a", {href, title: "Show the raw output"}, time)), cells_of(group));
}

/**
 * @param {import("../core/timeline.js").Timeline} timeline @param {number} count Of rows. @param {string[]} [kinds]
 * @returns {HTMLElement}
 */
export function change_list({entries, state, error}, count, kinds) {
  const groups = grouped(entries.filter(entry => !kinds || kinds.includes(entry.Kind)).map(change_of));
  const failure = `${without_entries.failed} ${error}`;
  if (groups.length === 0 && state === "failed") return note(failure);
  if (groups.length === 0 && entries.length === recent_count)
    return note(`None are among the latest ${recent_count} changes.`);
  if (groups.length === 0) return note(without_entries[state]);
  return h(
    "div",
    {class: "events"},
    h("table", {"aria-label": "Changes"}, groups.slice(0, count).map(row_of)),
    state === "failed" && note(failure),
    state === "filtered" && note("ACLs may hide some changes."),
  );
}
