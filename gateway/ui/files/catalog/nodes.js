// All nodes of the datacenter.
import {h, link, plural, quiet, status, user_text} from "../core/dom.js";
import {List, Memory} from "../core/list.js";
import {place} from "../core/route.js";
import {ago} from "../core/times.js";
import {failed_during_outage} from "../cluster/roster.js";
import {count_text, has_health, health_choice, order, sort_choice} from "./filters.js";

/** @typedef {import("../core/shapes.js").NodeRow & {gone?: boolean, since?: string}} Row */

/** @param {Row} a @param {Row} b */
const by_impact = (a, b) => (a.status === "critical" && b.instances - a.instances) || b.critical - a.critical;

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  let is_loaded = false;
  let wanted = "";
  let failed = failed_during_outage();
  /** @type {Memory<Row>} */
  const memory = new Memory(show);
  const heading = h("h2", {}, "Nodes");
  const health = health_choice(show);
  const sort = sort_choice(show, [["instances", "Most instances"]]);
  /** @type {List<Row>} */
  const list = new List({
    label: "Nodes",
    kind: "nodes",
    place: row => place("node", row.name),
    complete: row => (failed.includes(row.name) ? row : {...row, since: frame.timeline.of_member(row.name)}),
    draw: row => [
      h(
        "span",
        {class: "what"},
        link(list.place(row), user_text(row.name)),
        " ",
        quiet(user_text(row.address), `, ${plural(row.instances, "instance")}`),
        row.status !== "critical" &&
          row.critical > 0 &&
          h("span", {class: "critical"}, `, ${plural(row.critical, "critical check")}`),
      ),
      status(row.status),
      h("span", {class: "when quiet"}, ago(row.since)),
      memory.dismissal(row),
    ],
  });

  function show() {
    if (!is_loaded) return;
    const all = memory.rows.map(row => (failed.includes(row.name) ? {...row, status: "critical"} : row));
    const kept = all.filter(row => has_health(row.status, health.value) && row.words.includes(wanted));
    heading.textContent = `Nodes: ${count_text(kept.filter(row => !row.gone).length, memory.present.length)}`;
    const none = frame.has("filtered") ? "No nodes are visible with your permissions." : "No nodes are registered.";
    list.show(kept.sort(order(sort.value, by_impact, row => row.instances)), all.length ? "No node matches." : none);
  }

  /** @param {Row[]} rows */
  const take = rows => {
    is_loaded = true;
    memory.take(rows);
    show();
  };
  frame.watch("internal/ui/nodes?summary", take, {shape: "nodes", on_error: error => list.fail(error)});
  frame.on_status(() => {
    if (failed.join() === failed_during_outage().join()) return;
    failed = failed_during_outage();
    show();
  });
  return {
    element: h("section", {}, h("div", {class: "head"}, heading, memory.dismiss_all, health, sort), list.whole),
    list,
    redraw: () => list.render(),
    search: "Filter by name, address or metadata",
    filter: text => {
      wanted = text.trim().toLowerCase();
      show();
    },
  };
}
