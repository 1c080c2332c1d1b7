// What the failing instances of services have in common. The agent finds the patterns, and words them.
import {get, part} from "../core/api.js";
import {button, h, link, note, redraw, user_text} from "../core/dom.js";
import {place} from "../core/route.js";

/** @typedef {{Kind: string, Value: string, Text: string, service: string}} Pattern */
/** @typedef {import("../core/dom.js").Child} Child */

const interval_ms = 2000; // for each service: the agent reads all its instances
const overview_patterns_max = 3;

/** @param {Pattern} pattern */
const sentence = ({Text}) =>
  Text.split("`").map((each, i) => (i % 2 ? h("code", {}, user_text(each)) : user_text(each)));

/** The exact filter of a service's table; empty if there is none. @param {Pattern} pattern */
const where_of = ({Kind, Value}) => (Kind === "change" || Kind === "output" ? "" : `${Kind}:${Value}`);

/** @param {Child[]} items */
const panel = items =>
  items.length > 0 &&
  h(
    "div",
    {class: "patterns"},
    h("h3", {}, "What the failures have in common"),
    h(
      "ul",
      {},
      items.map(item => h("li", {}, item)),
    ),
  );

/**
 * @param {import("../core/frame.js").Frame} frame
 * @param {(patterns: Pattern[] | null) => void} show Null: they could not be read.
 * @returns {(services: string[]) => void} To be called with the failing services, whenever they have changed.
 */
function follow(frame, show) {
  /** @type {string[]} */
  let wanted = [];
  let is_due = false;
  let is_running = false;

  /** @param {string[]} services */
  async function read_all(services) {
    /** @type {Pattern[]} */
    const found = [];
    for (const service of services) {
      const body = await get(`health/patterns/${part(service)}?stale`);
      for (const each of body?.Patterns ?? []) found.push({...each, service});
    }
    return found;
  }

  async function run() {
    is_running = true;
    while (is_due && !frame.closed) {
      is_due = false;
      const found = await read_all(wanted).catch(() => null);
      if (!frame.closed && wanted.length > 0) show(found && found.filter(each => wanted.includes(each.service)));
      await new Promise(resolve => setTimeout(resolve, interval_ms * wanted.length));
      is_due = (is_due || !found) && wanted.length > 0;
    }
    is_running = false;
  }

  return services => {
    if (wanted.length > 0 && services.length === 0) show([]);
    wanted = services;
    is_due = services.length > 0;
    if (is_due && !is_running) run();
  };
}

/**
 * Above a service's table.
 * @param {import("../core/frame.js").Frame} frame
 * @param {ReturnType<typeof import("./instance_table.js").instance_table>} table
 */
export function service_patterns(frame, {list, set_where}) {
  const element = h("div");
  /** @param {Pattern} pattern */
  function item(pattern) {
    const where = where_of(pattern);
    return [
      sentence(pattern),
      " ",
      where && button("Show them", () => set_where(where), {"data-key": where}),
      pattern.Kind === "change" && link(place("history", pattern.Value), "History"),
    ];
  }
  const update = follow(frame, patterns =>
    list.keep_in_place(() => {
      redraw(element, patterns ? panel(patterns.map(item)) : note("The failures could not be compared."));
      list.render();
    }),
  );
  return {element, update};
}

/** Below the problems, which show the output already. @param {import("../core/frame.js").Frame} frame */
export function overview_patterns(frame) {
  const element = h("div");
  /** @param {Pattern} pattern */
  const item = pattern => [
    link(place("service", pattern.service, {where: where_of(pattern)}), user_text(pattern.service)),
    ": ",
    sentence(pattern),
  ];
  const update = follow(frame, patterns => {
    const causes = (patterns ?? []).filter(each => each.Kind !== "output");
    const firsts = causes.filter((each, i) => each.service !== causes[i - 1]?.service);
    redraw(element, panel(firsts.map(item)));
  });
  let last = "";
  return {
    element,
    /** @param {import("./problems.js").Problem[]} problems */
    update(problems) {
      // The list arrives every 2 s, mostly unchanged.
      const now = JSON.stringify(problems.map(each => [each.ID, each.Impact, each.Detail]));
      if (now === last) return;
      last = now;
      const services = problems.flatMap(each => (each.Severity !== "maintenance" && each.Services?.[0]?.Name) || []);
      update([...new Set(services)].slice(0, overview_patterns_max));
    },
  };
}
