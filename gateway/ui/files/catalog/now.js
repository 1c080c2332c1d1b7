// The overview: the problems, the services, the servers and datacenters, and the latest changes.
import {copy, dialog} from "../core/dialogs.js";
import {button, external_link, h, link, linked, quiet, redraw, summary_card, user_text} from "../core/dom.js";
import {List, Memory} from "../core/list.js";
import {cluster_status} from "../core/live.js";
import {place, set_query} from "../core/route.js";
import {ago, at, since} from "../core/times.js";
import {outage_card} from "../cluster/outage.js";
import {cluster_cards} from "../cluster/summary.js";
import {change_list} from "./changes.js";
import {overview_patterns} from "./patterns.js";
import {problems_path, summary_of} from "./problems.js";
import {services_card} from "./service_summary.js";

/** @typedef {import("./problems.js").Problem} Problem */
/** @typedef {Problem & {key: string, status: string, gone?: boolean}} Row */

const shown_changes = 8;
const shown_problems = 5; // more would push the services off the screen

/** @param {Problem} problem */
function place_of({Kind: kind, Service: service, Node: node}) {
  if (service) return place("service", service);
  if (node) return place("node", node);
  if (kind === "hidden") return place("acls");
  return place(/^(server|no_leader|redundancy|upgrade)/.test(kind) ? "servers" : "datacenters");
}

/** @param {string} target A page, and perhaps a section after "#". */
function manual_link(target) {
  const [page, section] = target.split("#");
  return link(place("manual", page.split("/"), {section}), "Manual");
}

/** @param {Problem} problem */
function show_next_step({Title, Impact, Detail, NextStep}) {
  const step = NextStep.split("`").map((text, i) => (i % 2 ? h("code", {}, text) : text));
  const lines = [h("strong", {}, user_text(Title)), user_text(Impact), Detail && linked(Detail), step];
  dialog(
    "Next step",
    lines.map(line => line && h("p", {}, line)),
  );
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  /** @type {import("./problems.js").ProblemList | null} */
  let found = null;
  /** @type {Memory<Row>} */
  const memory = new Memory(draw);
  /** @type {List<Row>} */
  const list = new List({
    label: "Problems",
    kind: "problems",
    phone_height: 104,
    place: row => place_of(row),
    draw: row => [
      h("span", {class: "when"}, at(row.Since), quiet(ago(row.Since))),
      h(
        "span",
        {class: "what"},
        h("span", {class: `status ${row.status}`, role: "img", "aria-label": row.status, title: row.status}),
        link(place_of(row), user_text(row.Title)),
        " ",
        user_text(row.Impact, {class: row.ServicesDown ? "critical" : "quiet", title: row.Impact}),
      ),
      h(
        "span",
        {class: "why"},
        row.Runbook && [external_link(row.Runbook, "Runbook"), " "],
        row.Manual && [manual_link(row.Manual), " "],
        linked(row.Detail || row.NextStep.replaceAll("`", "")),
      ),
      memory.dismissal(row, "ended") ||
        h(
          "span",
          {class: "ended"},
          button(h("span", {}, "Next step"), () => show_next_step(row), {"aria-label": "Next step"}),
        ),
    ],
  });
  const heading = h("h2", {"aria-live": "polite"}, "Problems");
  const sentence = h("p", {class: "verdict"});
  const shows_all = () => here.query.get("problems") === "all";
  const toggle = button("", () => {
    set_query({problems: shows_all() ? "" : "all"});
    draw();
  });
  const changes = h("div");
  const patterns = overview_patterns(frame);

  function verdict() {
    if (frame.errors.length || cluster_status()?.error) return "Health is unknown: the problems could not be read.";
    if (!found) return "Loading…";
    if (found.Omitted) return `${found.Omitted} more are not listed.`;
    return found.Problems.length === 0 && !frame.is_outdated && h("span", {class: "all-clear"}, "Nothing is wrong.");
  }

  function draw_verdict() {
    redraw(sentence, verdict());
    sentence.hidden = !sentence.textContent;
  }

  function draw() {
    const rows = [...memory.present, ...memory.gone.values()];
    list.show(shows_all() ? rows : rows.slice(0, shown_problems));
    toggle.hidden = rows.length <= shown_problems;
    toggle.textContent = shows_all() ? `Show the first ${shown_problems}` : `Show all ${rows.length}`;
    redraw(heading, (found && summary_of(found)) || "Problems");
    draw_verdict();
    redraw(changes, change_list(frame.timeline, shown_changes));
  }

  /** @param {import("./problems.js").ProblemList} body */
  function take(body) {
    found = body;
    patterns.update(body.Problems.slice(0, shown_problems));
    // A problem that an incomplete list lacks may not have ended.
    const is_partial = body.Omitted > 0 || body.Problems.some(each => each.Kind === "unchecked");
    memory.present = memory.present.filter(row => !is_partial && row.status !== "unknown");
    memory.take(body.Problems.map(each => ({...each, key: each.ID, status: each.Severity})));
    draw();
  }

  function as_text() {
    const lines = memory.present.map(row =>
      [at(row.Since), since(row.Since), row.Title, row.Impact, row.Detail, row.Runbook].filter(Boolean).join("  "),
    );
    const banners = [...document.querySelectorAll("#trouble-text, #partial:not([hidden])")].map(
      each => each.textContent,
    );
    return [...banners, ...lines, sentence.textContent].filter(Boolean).join("\n");
  }

  frame.watch(problems_path, take, {on_error: draw_verdict});
  frame.on_status(draw_verdict);
  draw();
  const head = h(
    "div",
    {class: "head"},
    heading,
    toggle,
    memory.dismiss_all,
    button("Copy as text", () => copy(as_text())),
  );
  return {
    element: h(
      "div",
      {class: "overview"},
      outage_card(frame, false),
      h("section", {}, head, sentence, list.whole, patterns.element),
      h("div", {class: "columns"}, services_card(frame), h("div", {}, cluster_cards(frame))),
      summary_card("Latest changes", link(place("timeline"), "Full timeline"), changes),
    ),
    list,
    redraw: draw,
  };
}
