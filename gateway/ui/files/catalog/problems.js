// Failing checks, grouped by their cause and ordered by their impact.
import {url_pattern} from "../core/dom.js";
import {by_text, is_down, is_exclusion, is_maintenance} from "../core/health.js";

/** @typedef {import("../core/health.js").Check} Check */
/** @typedef {import("../core/shapes.js").ServiceRow} ServiceRow */
/**
 * @typedef {object} Cause
 * @property {string} key
 * @property {"down" | "node" | "service" | "maintenance"} kind
 * @property {string} status
 * @property {string} node
 * @property {string} service Empty if the cause is the node's.
 * @property {Check[]} checks
 */

/** @param {Check} check @param {Set<string>} down @returns {Pick<Cause, "key" | "kind" | "service">} */
function cause_of(check, down) {
  const service = check.ServiceName;
  if (is_maintenance(check)) return {key: `maintenance/${check.Node}/${check.ServiceID}`, kind: "maintenance", service};
  if (down.has(check.Node)) return {key: `node/${check.Node}`, kind: "down", service: ""};
  if (!check.ServiceID || is_exclusion(check)) return {key: `node/${check.Node}`, kind: "node", service: ""};
  return {key: `service/${service}`, kind: "service", service};
}

/** A node that is down is one problem, with all that runs on it; so are a service's checks. @param {Check[]} checks */
export function causes(checks) {
  const down = new Set(checks.filter(check => is_down([check])).map(check => check.Node));
  /** @type {Map<string, Cause>} */
  const found = new Map();
  for (const check of checks) {
    const cause = cause_of(check, down);
    const known = found.get(cause.key) || {...cause, status: "warning", node: check.Node, checks: []};
    found.set(cause.key, known);
    known.checks.push(check);
    if (check.Status === "critical") known.status = cause.kind === "maintenance" ? "maintenance" : "critical";
  }
  return [...found.values()];
}

/** @param {ServiceRow} service */
export const is_lost = service => service.total > 0 && service.failing === service.total;

/**
 * Outages first, the more services the worse; then the share of instances that fail; then the newest.
 * @typedef {{key: string, status: string, lost: number, share: number, since: string}} Impact
 * @param {Impact} a @param {Impact} b
 */
export function by_impact(a, b) {
  const order = ["critical", "warning", "maintenance"];
  const by_status = order.indexOf(a.status) - order.indexOf(b.status);
  return b.lost - a.lost || by_status || b.share - a.share || by_text(b.since, a.since) || by_text(a.key, b.key);
}

/** @param {string | undefined} text */
export const first_line = text => (text || "").trim().split("\n", 1)[0];

/** @param {Cause} cause */
export function main_check({checks}) {
  const critical = checks.filter(check => check.Status === "critical");
  return (
    critical.find(check => is_down([check])) ||
    critical.find(check => check.Output || check.Notes) ||
    critical[0] ||
    checks[0]
  );
}

/** The first URL in the notes of its checks. @param {Cause} cause */
export const runbook_of = cause =>
  cause.checks.map(check => url_pattern.exec(check.Notes || "")?.[0]).find(Boolean) || "";

/** @param {Cause} cause */
export function title_of(cause) {
  const {kind, node, service} = cause;
  if (kind === "down") return `Node ${node} is down`;
  if (kind === "node" && is_exclusion(main_check(cause))) return `Node ${node} is unresponsive`;
  if (kind === "node") return `Node ${node}: ${main_check(cause).Name}`;
  if (kind === "service") return service;
  return service ? `${service} is in maintenance on ${node}` : `Node ${node} is in maintenance`;
}
