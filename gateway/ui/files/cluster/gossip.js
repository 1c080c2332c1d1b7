// What the views of nodes and members share about the gossip pool.
import {action} from "../core/actions.js";
import {part, write} from "../core/api.js";
import {local_datacenter} from "../core/config.js";
import {confirm, notify} from "../core/dialogs.js";
import {h, quiet, user_text} from "../core/dom.js";
import {here} from "../core/route.js";

/** @typedef {{Vec: number[], Height: number, Adjustment: number}} Coordinate */

/** As network coordinates estimate it. @param {Coordinate} a @param {Coordinate} b */
export function round_trip_ms(a, b) {
  const plain = Math.hypot(...a.Vec.map((each, i) => each - b.Vec[i])) + a.Height + b.Height;
  const adjusted = plain + a.Adjustment + b.Adjustment;
  return (adjusted > 0 ? adjusted : plain) * 1000;
}

/** An agent acts only in its own LAN pool. Empty if that is the selected datacenter's. */
export const other_pool = () =>
  here.dc && `This agent is in ${local_datacenter}. Use the UI of an agent in ${here.dc}.`;

/** @param {string} name */
export function force_leave_action(name) {
  async function run() {
    const text = [
      "Mark ",
      user_text(name),
      " as left and remove it from the catalog? Do this only if it will not return.",
    ];
    if (!(await confirm("Force leave", text, {action: "Force leave", danger: true}))) return;
    await write("PUT", `agent/force-leave/${part(name)}`, undefined, {dc: ""});
    notify(`${name} was forced to leave`);
  }
  const unavailable = other_pool();
  return h(
    "span",
    {},
    unavailable && quiet(unavailable, " "),
    action("Force leave", run, {needs: {resource: "operator"}, unavailable, local: true, class: "danger"}),
  );
}
