// The overview's cards of the servers and the datacenters.
import {local_datacenter} from "../core/config.js";
import {h, link, note, quiet, redraw, status, summary_card, user_text} from "../core/dom.js";
import {cluster_status, watch} from "../core/live.js";
import {datacenter, place} from "../core/route.js";
import {problems_path, server_problems} from "../catalog/problems.js";
import {summaries, summarize, unknown_summary} from "../datacenters/summaries.js";
import {roster, server_status} from "./roster.js";

/** @param {import("../catalog/problems.js").ProblemList | null} list */
function quorum_note(list) {
  const missing = list && server_problems(list).find(each => each.Kind === "redundancy");
  if (missing) return h("p", {class: "warning"}, user_text(missing.Title));
  const tolerance = roster()?.tolerance ?? null;
  return tolerance !== null && note(`${tolerance || "None"} may fail without losing the quorum.`);
}

function server_items() {
  const known = roster();
  if (cluster_status()?.agent_down) return h("li", {class: "quiet"}, "Could not be loaded.");
  if (!known?.servers.length) return h("li", {class: "quiet"}, known ? "No servers are visible." : "Loading…");
  return known.servers.map(one =>
    h(
      "li",
      {},
      h("span", {}, link(place("node", one.name), user_text(one.name)), " ", one.role !== "voter" && quiet(one.role)),
      server_status(one),
    ),
  );
}

/** @param {import("../datacenters/summaries.js").Summary} selected */
function datacenter_items(selected) {
  const others = [...summaries.keys()].sort();
  return [...new Set([local_datacenter, ...others, datacenter()])].map(name => {
    const {tone, text} = name === datacenter() ? selected : (summaries.get(name) ?? unknown_summary);
    return h("li", {}, link(place("now", "", {dc: name}), user_text(name)), status(tone, text));
  });
}

/** @param {import("../core/frame.js").Frame} frame */
export function cluster_cards(frame) {
  const [servers, datacenters] = [h("ul", {class: "summary"}), h("ul", {class: "summary"})];
  const quorum = h("div");
  /** @type {import("../catalog/problems.js").ProblemList | null} */
  let problems = null;

  function draw() {
    redraw(servers, server_items());
    redraw(quorum, quorum_note(problems));
    const is_known = problems && !cluster_status()?.error && !(frame.is_outdated && problems.Status === "ok");
    redraw(datacenters, datacenter_items(problems && is_known ? summarize(problems) : unknown_summary));
  }

  /** @param {import("../catalog/problems.js").ProblemList | null} list */
  function take(list) {
    problems = list;
    draw();
  }

  frame.on_close(watch(problems_path, take, {on_error: () => take(null)}));
  frame.on_status(draw);
  return [
    summary_card("Servers", link(place("servers"), "Server details"), servers, quorum),
    summary_card("Datacenters", link(place("datacenters"), "Details and peers"), datacenters),
  ];
}
