// The overview's card of all services: their counts, their map, and the names of those that fail.
import {api_root} from "../core/config.js";
import {h, link, note, quiet, redraw, summary_card, user_text} from "../core/dom.js";
import {by_text, rank} from "../core/health.js";
import {here, place} from "../core/route.js";
import {is_listed} from "../core/shapes.js";
import {cell_link, ServiceMap} from "./service_map.js";
import {by_impact, health_text, judged, Verdicts} from "./verdicts.js";

/** @typedef {import("../core/shapes.js").ServiceRow} Row */

const named_max = 12;
const words = {
  critical: "critical",
  warning: "with a warning",
  maintenance: "in maintenance",
  unknown: "unknown",
  passing: "healthy",
};

/** @param {Row} a @param {Row} b */
const worst_first = (a, b) => rank[a.status] - rank[b.status] || by_impact(a, b) || by_text(a.name, b.name);

/** The counts are also the map's legend. @param {{status: string}[]} cells */
const legend = cells =>
  Object.entries(words).map(([state, word]) => {
    const count = cells.filter(each => each.status === state).length;
    return count > 0 && h("span", {"data-health": state}, `${count} ${word} `);
  });

function first_steps() {
  const body = `'{"Name": "web", "Port": 8080}'`;
  const command = (/** @type {string} */ text) => h("pre", {class: "command"}, text);
  return [
    h("h3", {}, "No services are registered yet"),
    h("p", {}, "Register one with the agent on its host", here.dc && [" in ", user_text(here.dc)], ":"),
    command("troupe services register -name=web -port=8080"),
    !here.dc && [
      h("p", {}, "Or with this agent, through the HTTP API:"),
      command(`curl -X PUT -d ${body} ${api_root}agent/service/register`),
    ],
    note(
      "It appears here at once. The ",
      link(place("manual", "services.md"), "manual"),
      " shows how to add a health check.",
    ),
  ];
}

/** @param {import("../core/frame.js").Frame} frame */
export function services_card(frame) {
  /** @type {Row[] | null} */
  let rows = null;
  let is_filtered = false;
  let failure = "";
  const verdicts = new Verdicts(frame, draw);
  const map = new ServiceMap(frame);
  const count = quiet();
  const counts = h("p", {class: "legend"});
  const failing = h("div", {class: "tiles"});
  const more = h("div");

  /** @param {Row[]} all @param {boolean} is_current @param {number} unnamed */
  function explanation(all, is_current, unnamed) {
    if (!rows) return note(failure || "Loading…");
    if (unnamed > 0) return note(link(place("services"), `${unnamed} more are not healthy`));
    if (is_filtered && all.length === 0) return note("No services are visible with your permissions.");
    if (!is_current) return note("Current health is unknown. These are the last known services.");
    return all.length === 0 && first_steps();
  }

  function draw() {
    const is_current = !failure && !frame.is_outdated;
    // The servers register themselves as "consul".
    const is_empty = is_current && !is_filtered && rows?.every(row => row.name === "consul");
    const all = rows && !is_empty ? rows.map(row => judged(row, verdicts)) : [];
    /** @param {Row} row @returns {import("./service_map.js").Cell} */
    const cell_of = row => ({
      name: row.name,
      status: is_current ? row.status : "unknown",
      text: `${is_current ? "" : "was: "}${health_text(row)}`,
    });
    const cells = all.map(cell_of);
    map.show(cells);
    const unhealthy = map.is_dense ? all.filter(row => row.status !== "passing").sort(worst_first) : [];
    redraw(count, all.length > 0 && `${all.length} ${is_filtered ? "visible to you" : "in all"}`);
    redraw(counts, legend(cells));
    redraw(failing, unhealthy.slice(0, named_max).map(cell_of).map(cell_link));
    redraw(more, explanation(all, is_current, unhealthy.length - named_max));
  }

  /** @param {Row[]} body @param {import("../core/http.js").Meta} meta */
  function take(body, meta) {
    rows = body.filter(is_listed);
    is_filtered = meta.filtered;
    failure = "";
    draw();
  }

  /** @param {{status: number}} error */
  function on_error({status}) {
    failure = status === 403 ? "Permission denied." : "The services could not be loaded.";
    if (status === 403) rows = null;
    draw();
  }

  frame.watch("internal/ui/services?failing&changed", take, {shape: "services", on_error});
  frame.on_outdated(draw);
  draw();
  const all_services = link(place("services"), "All services");
  return summary_card(["Services ", count], all_services, counts, map.element, failing, more);
}
