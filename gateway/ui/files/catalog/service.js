// One service: the table of its instances. With ?node and ?instance, the details of one.
import {h, note, plural, redraw, user_text} from "../core/dom.js";
import {is_on_failed_node} from "../core/instances.js";
import {open_instance} from "./instance_details.js";
import {instance_table} from "./instance_table.js";
import {service_patterns} from "./patterns.js";
import {service_parts, watch_instances} from "./service_parts.js";
import {rows_with_sidecars} from "./sidecars.js";
import {Verdicts} from "./verdicts.js";

/** @typedef {import("../core/instances.js").InstanceRow} Row */

/** The value that all rows share, if any. @param {Row[]} rows @param {"kind" | "destination"} field */
const common = (rows, field) => (rows.every(row => row[field] === rows[0][field]) && rows[0]?.[field]) || "";

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  if (here.query.get("instance")) return open_instance(here, frame);
  const {name} = here;
  const peer = here.query.get("peer") || "";
  /** @type {Row[]} */
  let rows = [];
  const heading = h("h2", {}, user_text(name));
  const parts = service_parts(frame, name, peer);
  const table = instance_table(frame, name, peer);
  const patterns = service_patterns(frame, table);
  const replaced = h("div");
  const verdicts = peer ? null : new Verdicts(frame, draw_heading);

  // The other views leave replaced instances out of their counts.
  /** @param {number} healthy */
  function replaced_note(healthy) {
    const dead = rows.filter(is_on_failed_node).length;
    if (!verdicts || dead === 0 || frame.has("filtered") || frame.is_outdated) return null;
    const count = Math.min(dead, rows.length - verdicts.of(name, rows.length, rows.length - healthy).total);
    if (count <= 0) return null;
    const what = `${plural(count, "instance on a failed node has", "instances on failed nodes have")} been replaced`;
    return note(`${what}. Replaced instances need no attention, and the other views do not count them.`);
  }

  function draw_heading() {
    const healthy = rows.filter(row => row.status === "passing" || row.status === "warning").length;
    const visible = frame.has("filtered") ? " visible instances" : "";
    const count = `${frame.is_outdated ? " was" : ""}: ${healthy} of ${rows.length}${visible} healthy`;
    redraw(heading, user_text(name), peer && [" from ", user_text(peer)], rows.length > 0 && count);
    redraw(replaced, replaced_note(healthy));
  }

  /** @type {Parameters<typeof watch_instances>[2]} */
  function take(own, sidecars, meta) {
    rows = rows_with_sidecars(own, sidecars);
    parts.update(common(rows, "kind"), common(rows, "destination"), meta);
    draw_heading();
    table.take(rows);
    patterns.update(!peer && rows.some(row => row.status === "critical") ? [name] : []);
  }

  watch_instances(frame, {name, peer, shapes: ["instances", "sidecars"]}, take, error => {
    if (error.status === 403) rows = [];
    if (error.status === 403) patterns.update([]);
    draw_heading();
    table.fail(error);
  });
  frame.on_outdated(draw_heading);
  const head = h("div", {class: "head"}, heading, parts.related);
  return {
    element: h(
      "div",
      {},
      h("section", {}, head, parts.notices, replaced, patterns.element, table.element, parts.gateway),
      parts.lookup,
    ),
    list: table.list,
    redraw: () => table.list.render(),
    search: "Filter by ID, node, address, tag or output",
    filter: table.filter,
  };
}
