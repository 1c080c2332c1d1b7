// What a service's failing instances have in common. The agent finds the patterns, and words them.
import {get, part} from "../core/api.js";
import {button, h, link, note, redraw, user_text} from "../core/dom.js";
import {here, place} from "../core/route.js";

/** @typedef {{Kind: string, Value: string, Text: string}} Pattern */

const interval_ms = 2000; // the agent reads all instances for each request

/** @param {Pattern} pattern @param {(where: string) => void} set_where */
function item({Kind: kind, Value: value, Text: text}, set_where) {
  const where = `${kind}:${value}`;
  const words = text.split("`").map((each, i) => (i % 2 ? h("code", {}, user_text(each)) : user_text(each)));
  const more =
    kind === "change"
      ? link(place("history", value), "History")
      : kind !== "output" && button("Show them", () => set_where(where), {"data-key": where});
  return h("li", {}, words, " ", more);
}

/**
 * Call `update` whenever the instances have changed.
 * @param {import("../core/frame.js").Frame} frame
 * @param {ReturnType<typeof import("./instance_table.js").instance_table>} table
 */
export function pattern_panel(frame, {list, set_where}) {
  const element = h("div");
  const path = `health/patterns/${part(here.name)}?stale`;
  let has_failures = false;
  let is_due = false;
  let is_running = false;

  /** @param {Pattern[]} patterns */
  const panel = patterns =>
    patterns.length > 0 &&
    h(
      "div",
      {class: "patterns"},
      h("h3", {}, "What the failures have in common"),
      h(
        "ul",
        {},
        patterns.map(each => item(each, set_where)),
      ),
    );

  /** @param {import("../core/dom.js").Child} content */
  const show = content =>
    list.keep_in_place(() => {
      redraw(element, content);
      list.render();
    });

  async function load() {
    is_running = true;
    while (is_due && !frame.closed) {
      is_due = false;
      const content = await get(path).then(
        body => panel(body?.Patterns ?? []),
        () => {
          is_due = true;
          return note("The failures could not be compared.");
        },
      );
      if (!frame.closed) show(has_failures && content);
      await new Promise(resolve => setTimeout(resolve, interval_ms));
      is_due &&= has_failures;
    }
    is_running = false;
  }

  /** @param {boolean} is_failing */
  function update(is_failing) {
    is_due = has_failures = is_failing;
    if (!is_failing && element.firstChild) show(null);
    if (is_failing && !is_running) load();
  }
  return {element, update};
}
