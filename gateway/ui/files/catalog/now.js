// What is down, since when and why, and the latest changes.
import {acls_enabled} from "../core/config.js";
import {copy} from "../core/dialogs.js";
import {button, card, external_link, h, link, linked, plural, quiet, redraw, user_text} from "../core/dom.js";
import {List, Memory} from "../core/list.js";
import {cluster_status} from "../core/live.js";
import {place} from "../core/route.js";
import {token} from "../core/session.js";
import {ago, at, since} from "../core/times.js";
import {outage_card} from "../cluster/outage.js";
import {change_list} from "./changes.js";
import {by_impact, causes, first_line, is_lost, main_check, runbook_of, title_of} from "./problems.js";

/** @typedef {import("../core/shapes.js").ServiceRow} ServiceRow */
/** @typedef {ReturnType<typeof row_of> & {gone?: boolean}} Row */

const shown_changes = 15;
const named_services = 3;

/** @param {ServiceRow[]} services @returns {Map<string, ServiceRow[]>} A service stands once for each instance. */
function index_of(services) {
  const index = new Map();
  for (const service of services) {
    index.set(`service/${service.name}`, [service]);
    for (const node of service.nodes) {
      if (!index.has(`node/${node}`)) index.set(`node/${node}`, []);
      index.get(`node/${node}`).push(service);
    }
  }
  return index;
}

/** @param {import("./problems.js").Cause} cause @param {Map<string, ServiceRow[]>} index */
function impact_of(cause, index) {
  const instances = index.get(cause.service ? `service/${cause.service}` : `node/${cause.node}`) || [];
  if (instances.length === 0) return {lost: 0, share: 0, extent: ""};
  const [{total, failing}] = instances;
  if (cause.status === "warning")
    return {lost: 0, share: 0, extent: cause.service && `${plural(total, "instance")}, with a warning`};
  const lost = [...new Set(instances.filter(is_lost).map(each => each.name))].sort();
  const share = instances.reduce((most, each) => Math.max(most, each.failing / each.total), 0);
  if (cause.service) return {lost: lost.length, share, extent: `${total - failing} of ${total} healthy`};
  const more = lost.length > named_services ? ` and ${lost.length - named_services} more` : "";
  const outage = lost.length ? `No healthy instance of ${lost.slice(0, named_services).join(", ")}${more}; ` : "";
  return {lost: lost.length, share, extent: `${outage}${plural(instances.length, "instance")} affected`};
}

/**
 * @param {import("./problems.js").Cause} cause @param {Map<string, ServiceRow[]>} index
 * @param {import("../core/timeline.js").Timeline} timeline
 */
function row_of(cause, index, timeline) {
  const check = main_check(cause);
  const times = (cause.kind === "down" ? [check] : cause.checks).map(each => timeline.of_check(each));
  return {
    key: cause.key,
    status: cause.status,
    href: cause.service ? place("service", cause.service) : place("node", cause.node),
    since: times.filter(Boolean).sort()[0] || "",
    title: title_of(cause),
    why: first_line(check.Output) || first_line(check.Notes) || check.Name,
    runbook: runbook_of(cause),
    ...impact_of(cause, index),
  };
}

/** @param {Row[]} rows */
function summary_of(rows) {
  const words = {critical: "critical", warning: "with a warning", maintenance: "in maintenance"};
  const counts = Object.entries(words).map(([state, word]) => [rows.filter(row => row.status === state).length, word]);
  return counts
    .filter(([count]) => count)
    .map(each => each.join(" "))
    .join(", ");
}

/**
 * What to say when no failing check is known. Only complete and current results justify the all-clear.
 * @param {import("../core/frame.js").Frame} frame @param {boolean} is_loaded
 */
function verdict(frame, is_loaded) {
  const status = cluster_status();
  if (frame.errors.length || status?.error) return "Health is unknown: the checks could not be read.";
  if (!is_loaded || !status) return "Loading…";
  if (!status.leader || frame.has("stale")) return "Health is unknown: checks are not updated without a leader.";
  if (frame.has("filtered"))
    return token()
      ? "Health is unknown: ACLs hide failing checks from your token."
      : "Health is unknown. Log in to see the checks.";
  // Even with a default of allow, rules can hide checks from the anonymous token, and the agent does not say so.
  if (acls_enabled && !token()) return "No failing check is visible without logging in.";
  return "Nothing is wrong: every check passes.";
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  /** @type {Record<string, import("../core/health.js").Check[] | null>} */
  const checks = {critical: null, warning: null};
  let index = index_of([]);
  let has_services = false;
  /** @type {Memory<Row>} */
  const memory = new Memory(draw);
  /** @type {List<Row>} */
  const list = new List({
    label: "Problems",
    kind: "problems",
    place: row => row.href,
    draw: row => [
      h("span", {class: "when"}, at(row.since), quiet(ago(row.since))),
      h(
        "span",
        {class: "what"},
        link(row.href, user_text(row.title)),
        " ",
        user_text(row.extent, {class: row.lost ? "critical" : "quiet", title: row.extent}),
      ),
      h("span", {class: "why"}, row.runbook && [external_link(row.runbook, "Runbook"), " "], linked(row.why)),
      memory.dismissal(row, "ended"),
    ],
  });
  const heading = h("h2", {"aria-live": "polite"}, "Now");
  const sentence = h("p", {class: "well"});
  const changes = h("div");

  function draw_verdict() {
    redraw(sentence, memory.present.length === 0 && verdict(frame, Boolean(checks.critical && checks.warning)));
    sentence.hidden = !sentence.textContent;
  }

  function draw() {
    const found = causes([...(checks.critical || []), ...(checks.warning || [])]);
    if (found.length > 0 && !has_services) {
      has_services = true;
      /** @param {ServiceRow[]} services */
      const take = services => {
        index = index_of(services);
        draw();
      };
      frame.watch("internal/ui/services?failing&changed", take, {shape: "services"});
    }
    memory.take(found.map(cause => row_of(cause, index, frame.timeline)));
    list.show(memory.rows.sort((a, b) => Number(Boolean(a.gone)) - Number(Boolean(b.gone)) || by_impact(a, b)));
    redraw(heading, summary_of(memory.present) || "Now");
    draw_verdict();
    redraw(changes, change_list(frame.timeline, shown_changes));
  }

  function as_text() {
    const lines = [...memory.present]
      .sort(by_impact)
      .map(row =>
        [at(row.since), since(row.since), row.title, row.extent, row.why, row.runbook].filter(Boolean).join("  "),
      );
    const banners = [...document.querySelectorAll("#trouble-text, #partial:not([hidden])")].map(
      each => each.textContent,
    );
    return [...banners, ...lines, sentence.textContent].filter(Boolean).join("\n");
  }

  for (const state of Object.keys(checks)) {
    /** @param {any} body */
    const take = body => {
      checks[state] = body;
      draw();
    };
    frame.watch(`health/state/${state}`, take, {on_error: draw_verdict});
  }
  frame.on_status(draw_verdict);
  draw();
  const head = h(
    "div",
    {class: "head"},
    heading,
    memory.dismiss_all,
    button("Copy as text", () => copy(as_text())),
  );
  return {
    element: h(
      "div",
      {},
      outage_card(frame, false),
      h("section", {}, head, sentence, list.whole),
      card("Latest changes", changes),
    ),
    list,
    redraw: draw,
  };
}
