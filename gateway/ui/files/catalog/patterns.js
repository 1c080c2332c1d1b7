// What a service's failing instances have in common. The agent finds the patterns, and words them.
import {get, part} from "../core/api.js";
import {h, link, note, redraw, user_text} from "../core/dom.js";
import {here, place} from "../core/route.js";

/** @typedef {{Kind: string, Value: string, Text: string}} Pattern */

const interval_ms = 2000; // the agent reads all instances for each request

/** @param {Pattern} pattern */
function item({Kind: kind, Value: value, Text: text}) {
  const words = text.split("`").map((each, i) => (i % 2 ? h("code", {}, user_text(each)) : each));
  const more =
    kind === "change"
      ? link(place("history", value), "History")
      : kind !== "output" && link(place("service", here.name, {where: `${kind}:${value}`}), "Show them");
  return h("li", {}, words, " ", more);
}

/** Call `update` whenever the instances have changed. @param {import("../core/frame.js").Frame} frame */
export function pattern_panel(frame) {
  const element = h("div");
  const path = `health/patterns/${part(here.name)}?stale`;
  let has_failures = false;
  let is_due = false;
  let is_running = false;

  /** @param {Pattern[]} patterns */
  const panel = patterns =>
    patterns.length > 0 &&
    h("div", {class: "patterns"}, h("h3", {}, "What the failures have in common"), h("ul", {}, patterns.map(item)));

  async function load() {
    is_running = true;
    while (is_due && !frame.closed) {
      is_due = false;
      const content = await get(path).then(
        body => panel(body?.Patterns ?? []),
        () => (is_due = true) && note("The failures could not be compared."),
      );
      redraw(element, has_failures && content);
      await new Promise(resolve => setTimeout(resolve, interval_ms));
      is_due &&= has_failures;
    }
    is_running = false;
  }

  /** @param {boolean} is_failing */
  function update(is_failing) {
    is_due = has_failures = is_failing;
    if (!is_failing) redraw(element);
    else if (!is_running) load();
  }
  return {element, update};
}
