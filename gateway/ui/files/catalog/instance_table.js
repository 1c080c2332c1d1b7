// A service's instances as a table, with its filters.
import {button, h, quiet, redraw, status, user_text} from "../core/dom.js";
import {here, place, set_query} from "../core/route.js";
import {count_text, has_health, health_choice} from "./filters.js";
import {health_bar} from "./health_bar.js";
import {instance_columns} from "./instance_columns.js";
import {MetadataColumns} from "./metadata_columns.js";
import {Table} from "./table.js";
import {described, matcher} from "./where.js";

/** @typedef {import("./instance_columns.js").Row} Row */

const states = ["critical", "warning", "maintenance", "passing"];
const columns_that_fit = 10;

/** When the first of its deciding checks failed, or the last recovered. Empty if the timeline does not go back so far.
 * @param {Row} row @param {import("../core/timeline.js").Timeline} timeline */
function since_of({node, checks, status: state}, timeline) {
  const times = checks.map(id => timeline.of_check({Node: node, CheckID: id})).sort();
  return times.at(state === "passing" ? -1 : 0);
}

/** @param {import("../core/frame.js").Frame} frame @param {string} name @param {string} peer */
export function instance_table(frame, name, peer) {
  /** @type {Row[] | null} */
  let rows = null;
  let wanted = "";
  const metadata = new MetadataColumns();
  const [summary, bar, chip] = [h("div", {class: "health-counts"}), h("div"), h("span", {class: "where"})];
  const title = h("h3", {}, "Instances");
  const health = health_choice(draw, [["maintenance", "In maintenance"]]);
  /** @param {Row} row */
  const place_of = row => place("service", name, {peer, node: row.node, instance: row.id});
  /** @type {Table<Row>} */
  const table = new Table({
    label: "Instances",
    kind: "instances",
    place: place_of,
    complete: row => ({...row, outdated: frame.is_outdated, since: peer ? "" : since_of(row, frame.timeline)}),
    sorted: draw,
    has_remark: row => row.status !== "passing",
    remark: row => [user_text(row.check), row.output && [": ", user_text(row.output, {title: row.output})]],
  });

  /** @param {string} where See where.js. */
  function set_where(where) {
    set_query({where});
    draw();
    (chip.querySelector("button") || health).focus();
  }

  function draw_chip() {
    const where = here.query.get("where") || "";
    const [kind, value] = described(where);
    const remove = button("×", () => set_where(""), {"aria-label": "Remove filter", title: "Remove filter"});
    redraw(chip, where && [quiet(kind), " ", user_text(value), remove]);
  }

  function why_empty() {
    if (rows?.length) return "No instance matches.";
    return frame.has("filtered") ? "No instances are visible with your permissions." : "This service has no instances.";
  }

  function draw() {
    draw_chip();
    if (!rows) return;
    const matches = matcher(here.query.get("where") || "");
    const state = health.value;
    const kept = rows.filter(row => has_health(row.status, state) && matches(row) && row.words.includes(wanted));
    /** @type {[string, number][]} */
    const counts = states.map(each => [each, kept.filter(row => row.status === each).length]);
    const [present, was] = [counts.filter(([, count]) => count > 0), frame.is_outdated];
    redraw(title, "Instances", rows.length > 0 && `: ${count_text(kept.length, rows.length)}`);
    redraw(
      summary,
      present.map(([each, count]) => status(was ? "unknown" : each, `${was ? "was: " : ""}${count} ${each}`)),
    );
    redraw(bar, health_bar(was ? [] : counts));
    table.show(kept, why_empty());
  }

  /** @param {Row[]} all */
  const columns_of = all =>
    instance_columns(all, {metadata: metadata.chosen, is_imported: Boolean(peer), place_of, set_where});

  /** @param {Row[]} all @param {ReturnType<typeof columns_of>} columns */
  function show(all, columns) {
    rows = all;
    choose.disabled = false;
    table.set_columns(columns);
    table.whole.classList.toggle("many-columns", columns.length > columns_that_fit);
    table.keep_in_place(draw);
  }

  const choose = button("Columns", () => metadata.choose(() => rows && show(rows, columns_of(rows))), {disabled: true});
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let pending;
  frame.on_close(() => clearTimeout(pending));
  frame.on_outdated(draw);
  return {
    element: [h("div", {class: "head instances-head"}, title, summary, chip, health, choose), bar, table.whole],
    list: table,
    set_where,
    /** In two tasks, so that each is short. @param {Row[]} all */
    take(all) {
      metadata.take(all);
      const columns = columns_of(all);
      clearTimeout(pending);
      pending = setTimeout(() => show(all, columns));
    },
    /** Rows stay during an outage, but not once they are denied. @param {{status: number}} error */
    fail(error) {
      if (error.status === 403) {
        clearTimeout(pending);
        metadata.take([]);
        show([], []);
        rows = null;
      }
      if (!rows) table.fail(error);
    },
    /** @param {string} text */
    filter(text) {
      wanted = text.trim().toLowerCase();
      draw();
    },
  };
}
