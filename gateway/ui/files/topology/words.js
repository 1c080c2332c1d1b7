// How the graph and the table describe services and connections, and where they link to.
import {plural} from "../core/dom.js";
import {place} from "../core/route.js";
import {fault_of, is_observed, is_wildcard} from "./model.js";

/** @typedef {import("./model.js").Edge} Edge */
/** @typedef {import("./model.js").Service} Service */

/** @param {number} number */
export const count_text = number => String(number).replace(/\B(?=(\d{3})+$)/g, ",");

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => plural(count, noun).replace(/^\d+/, count_text(count));

/** @param {Service} service */
export const name_of = service => (is_wildcard(service) ? "All services (*)" : service.api.Name);

/** Where it is, or what it is besides a service. @param {Service} service */
export function caption_of({api}) {
  const kind = api.Kind?.replace("api-", "API-").replace("-", " ");
  return [kind, api.Peer && `peer ${api.Peer}`, api.Datacenter && `datacenter ${api.Datacenter}`]
    .filter(Boolean)
    .join(", ");
}

/** @param {Service} service */
export const full_name_of = service => name_of(service) + (caption_of(service) && ` (${caption_of(service)})`);

/** @typedef {{tone: import("../graph/parts.js").Tone, text: string}} Health */

/** @param {Service} service @returns {Health} */
export function health_of(service) {
  const health = recorded_health(service);
  const is_claim = health.tone !== "plain" && health.tone !== "unknown";
  return service.is_outdated && is_claim ? {tone: "unknown", text: `was: ${health.text}`} : health;
}

/** @param {Service} service @returns {Health} */
function recorded_health({api, severity}) {
  const {Instances: all = 0, Failing: failing = 0, Severity: judged = "unknown"} = api;
  const tone = judged === "maintenance" ? "unknown" : judged;
  switch (api.Health) {
    case undefined:
      return {tone: "plain", text: "wildcard"};
    case "passing":
      return {tone: "passing", text: `${all} healthy`};
    case "warning":
      return {tone: "warning", text: "warning"};
    case "critical":
      return {tone, text: `${failing} of ${all} failing`};
    case "down":
      return {tone, text: all === 1 ? "down" : `all ${all} down`};
    case "missing":
      return {tone: severity > 0 ? "critical" : "unknown", text: "no instances"};
    case "external":
      return {tone: "unknown", text: "external"};
    case "hidden":
      return {tone: "unknown", text: "hidden by ACLs"};
    default:
      return {tone: "unknown", text: "health unknown"};
  }
}

/** @param {Service} service */
export function service_link(service) {
  const {Name, Datacenter, Peer, Kind} = service.api;
  if (Kind === "prepared-query") return undefined;
  return place("topology", Name, Datacenter ? {dc: Datacenter} : {peer: Peer});
}

const DECISIONS = {allow: "Allowed", deny: "Denied", l7: "By request (L7)", unknown: "Unknown", none: "Forwarded"};

/** @param {Edge} edge */
export const decision_of = edge => DECISIONS[edge.api.Decision];

/** @type {Record<string, string>} */
const FAULTS = {
  no_proxy: "the destination has no sidecar or terminating gateway",
  no_healthy_proxy: "no sidecar or terminating gateway of the destination is healthy",
  empty_subset: "no healthy instance is in the subset that its default route leads to",
  not_imported: "the peer does not export it, or there is no peering",
  no_mesh_gateway: "the peer has no mesh gateway, or the service is not in its mesh",
  down: "the destination has no healthy instance",
  l7: "the destination's built-in proxy denies every connection under L7 rules",
  errors: "proxies report errors",
};

/** @param {Edge} edge */
export function fault_text(edge) {
  const fault = fault_of(edge);
  return fault && `Failing: ${FAULTS[fault] ?? "there is no healthy endpoint"}`;
}

/** @param {Edge} edge */
export function reason_of({api, from, to, is_traffic_only}) {
  if (is_traffic_only && !to.api.Peer) return "a wildcard or the default policy decides";
  if (api.NotExported) return `not exported to ${from.api.Peer}`;
  if (api.Decision === "unknown" && from.api.Peer) return "your token cannot read its intentions or exports";
  if (api.IntentionSource) return `intention ${api.IntentionSource} → ${api.IntentionDestination}`;
  if (api.Decision === "none") return "the callers' intentions apply";
  if (api.Decision !== "unknown") return "default policy";
  if (to.api.Peer) return `peer ${to.api.Peer} decides`;
  if (to.api.Kind === "prepared-query") return "depends on the query's result";
  return to.api.Datacenter ? `datacenter ${to.api.Datacenter} decides` : "your token cannot read its intentions";
}

/** @param {Edge} edge */
export function origin_of(edge) {
  const {api, from} = edge;
  if (!api.Declared) return is_observed(edge) ? "not declared" : "intention only";
  return (from.api.Kind ? "gateway service" : "upstream") + (api.Via ? `, via ${api.Via}` : "");
}

/** Whether an intention names exactly this pair. @param {Edge} edge */
export const has_own_intention = ({api, from, to}) =>
  api.IntentionSource?.toLowerCase() === from.api.Name.toLowerCase() &&
  api.IntentionDestination?.toLowerCase() === to.api.Name.toLowerCase();

/** The intention that decides. @param {Edge} edge */
export const deciding_link = ({api, from}) =>
  place("intentions", [api.IntentionSource ?? "", api.IntentionDestination ?? ""], {peer: from.api.Peer});

/** The pair's intention, or the form to create it. A wildcard is not edited by way of one pair. @param {Edge} edge */
export function intention_link(edge) {
  const {api, from, to} = edge;
  if (api.Decision === "none" || to.api.Peer || to.api.Kind === "prepared-query") return undefined;
  if (has_own_intention(edge)) return deciding_link(edge);
  return place("intentions", [from.api.Name, to.api.Name], {peer: from.api.Peer});
}
