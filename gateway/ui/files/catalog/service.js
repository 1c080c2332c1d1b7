// One service: the table of its instances. With ?node and ?instance, the details of one.
import {h, redraw, user_text} from "../core/dom.js";
import {open_instance} from "./instance_details.js";
import {instance_table} from "./instance_table.js";
import {pattern_panel} from "./patterns.js";
import {service_parts, watch_instances} from "./service_parts.js";
import {rows_with_sidecars} from "./sidecars.js";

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
  const patterns = pattern_panel(frame, table);

  function draw_heading() {
    const healthy = rows.filter(row => row.status === "passing" || row.status === "warning").length;
    const visible = frame.has("filtered") ? " visible instances" : "";
    const count = `${frame.is_outdated ? " was" : ""}: ${healthy} of ${rows.length}${visible} healthy`;
    redraw(heading, user_text(name), peer && [" from ", user_text(peer)], rows.length > 0 && count);
  }

  /** @type {Parameters<typeof watch_instances>[2]} */
  function take(own, sidecars, meta) {
    rows = rows_with_sidecars(own, sidecars);
    parts.update(common(rows, "kind"), common(rows, "destination"), meta);
    draw_heading();
    table.take(rows);
    patterns.update(!peer && rows.some(row => row.status === "critical"));
  }

  watch_instances(frame, {name, peer, shapes: ["instances", "sidecars"]}, take, error => {
    if (error.status === 403) rows = [];
    if (error.status === 403) patterns.update(false);
    draw_heading();
    table.fail(error);
  });
  frame.on_outdated(draw_heading);
  const head = h("div", {class: "head"}, heading, parts.related);
  return {
    element: h(
      "div",
      {},
      h("section", {}, head, parts.notices, patterns.element, table.element, parts.gateway),
      parts.lookup,
    ),
    list: table.list,
    redraw: () => table.list.render(),
    search: "Filter by ID, node, address, tag or output",
    filter: table.filter,
  };
}
