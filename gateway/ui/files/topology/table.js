// The same as the graph, as a table. It also has what the graph leaves out.
import {h, link, quiet, status, table, user_text} from "../core/dom.js";
import {at} from "../core/times.js";
import {is_wildcard, worst_edge_first, worst_service_first} from "./model.js";
import {traffic_cell} from "./rates.js";
import * as words from "./words.js";

/** @param {import("./model.js").Service} service */
function service_cell(service) {
  const href = words.service_link(service);
  const name = user_text(words.name_of(service));
  const {tone, text} = words.health_of(service);
  return [
    href ? link(href, name) : name,
    " ",
    quiet(user_text(words.caption_of(service))),
    " ",
    !is_wildcard(service) && status(tone, text),
  ];
}

/** @param {import("./model.js").Edge} edge */
function edge_row(edge) {
  const {api, from, to} = edge;
  const href = words.intention_link(edge);
  const is_own = words.has_own_intention(edge);
  const reason = user_text(words.reason_of(edge));
  const fault = words.fault_text(edge);
  const observed = [
    api.LastAllowed && `allowed ${at(api.LastAllowed)}`,
    api.LastDenied && `denied ${at(api.LastDenied)}`,
  ]
    .filter(Boolean)
    .join(", ");
  return [
    service_cell(from),
    service_cell(to),
    [
      h("span", {class: `decision ${api.Decision === "deny" ? "critical" : ""}`}, words.decision_of(edge)),
      " ",
      quiet(api.IntentionSource && !is_own && !api.NotExported ? link(words.deciding_link(edge), reason) : reason),
      fault && h("div", {class: "critical"}, fault),
    ],
    !is_wildcard(from) && !is_wildcard(to) && traffic_cell(edge),
    [user_text(words.origin_of(edge)), observed && [" ", quiet(`last observed: ${observed}`)]],
    href && link(href, is_own ? "Open intention" : api.Decision === "unknown" ? "Intention" : "Create intention"),
  ];
}

/**
 * Worst first. A service without connections has a row of its own.
 * @param {import("./model.js").Mesh} mesh @param {number} limit
 */
export function connection_table(mesh, limit) {
  const connected = new Set(mesh.edges.flatMap(edge => [edge.from, edge.to]));
  const alone = mesh.services.filter(each => !connected.has(each)).sort(worst_service_first);
  const rows = [
    ...alone.filter(each => each.severity > 0),
    ...[...mesh.edges].sort(worst_edge_first),
    ...alone.filter(each => each.severity === 0),
  ];
  const cells = rows
    .slice(0, limit)
    .map(row => ("id" in row ? [service_cell(row), quiet("none known"), "", "", "", ""] : edge_row(row)));
  return {
    element: table(["Source", "Destination", "Decision", "Traffic", "Known from", "Action"], cells, ""),
    total: rows.length,
  };
}
