// The drawn part of a mesh as nodes and edges, and their legend.
import {h} from "../core/dom.js";
import {edge_sample, health_sample} from "../graph/parts.js";
import {is_observed, is_used} from "./model.js";
import {rate_label, rate_text} from "./rates.js";
import * as words from "./words.js";

/** @typedef {import("./model.js").Mesh} Mesh */
/** @typedef {import("./model.js").Service} Service */

/** @param {Service} service @param {string} classes @returns {import("../graph/parts.js").DrawnNode} */
function node_of(service, classes) {
  const {tone, text} = words.health_of(service);
  const is_remote = service.api.Peer || service.api.Datacenter;
  return {
    id: service.id,
    title: words.name_of(service),
    caption: words.caption_of(service),
    detail: text,
    tone,
    description: `${words.full_name_of(service)}: ${text}`,
    href: words.service_link(service),
    classes: `${classes} ${is_remote ? "remote" : ""}`,
  };
}

/** @param {import("./model.js").Edge} edge @returns {import("../graph/parts.js").DrawnEdge} */
function edge_of(edge) {
  const {api, from, to} = edge;
  const usage = is_observed(edge) ? "observed" : is_used(edge) ? "" : "unused";
  const fault = words.fault_text(edge);
  const facts = [
    words.decision_of(edge),
    words.reason_of(edge),
    words.origin_of(edge),
    is_observed(edge) && "observed",
    edge.flow && rate_text(edge),
    fault,
  ];
  return {
    id: from.id + to.id,
    from: from.id,
    to: to.id,
    href: words.intention_link(edge),
    description: `${words.full_name_of(from)} to ${words.full_name_of(to)}: ${facts.filter(Boolean).join(", ")}`,
    classes: `${fault ? "failing" : api.Decision === "unknown" ? "undecided" : api.Decision} ${usage}`,
    symbol: fault ? "failing" : api.Decision === "none" ? undefined : api.Decision,
    note: rate_label(edge),
  };
}

/**
 * @param {Mesh} drawn @param {Mesh} selected What was asked for, of which `drawn` is a part.
 * @param {Service | undefined} focus Its remaining neighbors are grouped.
 * @param {(service: Service) => boolean} matches
 * @returns {import("../graph/canvas.js").Drawing}
 */
export function drawing_of(drawn, selected, focus, matches) {
  const nodes = drawn.services.map(each => node_of(each, each === focus ? "focus" : matches(each) ? "match" : ""));
  const edges = drawn.edges.map(edge_of);
  if (!focus) return {nodes, edges};
  const shown = new Set(drawn.edges);
  for (const [id, own] of /** @type {const} */ ([
    ["caller", "to"],
    ["upstream", "from"],
  ])) {
    const rest = selected.edges.filter(edge => edge[own] === focus && !shown.has(edge));
    if (rest.length === 0) continue;
    const problems = rest.filter(
      edge => edge[own === "to" ? "from" : "to"].severity > 0 || edge.api.Decision === "deny" || words.fault_text(edge),
    );
    const title = words.counted(rest.length, `more ${id}`);
    const detail = problems.length > 0 ? `${words.count_text(problems.length)} failing or denied` : "see the table";
    const description = `${title}: ${detail}`;
    nodes.push({id, title, detail, description, tone: problems.length > 0 ? "critical" : "plain", classes: "group"});
    edges.push({id, from: id, to: id, [own]: focus.id, description, classes: "unused"});
  }
  return {nodes, edges};
}

export const legend = () =>
  h(
    "ul",
    {class: "legend", "aria-label": "Legend"},
    h("li", {}, edge_sample("allow", "allow"), "Allowed"),
    h("li", {}, edge_sample("deny", "deny"), "Denied"),
    h("li", {}, edge_sample("failing", "failing"), "Failing"),
    h("li", {}, edge_sample("l7", "l7"), "By request"),
    h("li", {}, edge_sample("undecided", "unknown"), "Unknown"),
    h("li", {}, edge_sample("observed"), "Observed"),
    h("li", {}, edge_sample("unused"), "Intention only"),
    h("li", {}, health_sample("passing"), "Passing"),
    h("li", {}, health_sample("warning"), "Warning"),
    h("li", {}, health_sample("critical"), "Critical"),
    h("li", {}, health_sample("unknown"), "Health unknown"),
  );
