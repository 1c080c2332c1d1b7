// The mesh as /v1/internal/ui/topology gives it, and which part of it is drawn. Pure.

/**
 * @typedef {object} ApiService
 * @property {string} Name
 * @property {string} [Kind]
 * @property {string} [Datacenter]
 * @property {string} [Peer]
 * @property {string} [Health]
 * @property {number} [Instances]
 * @property {number} [Failing]
 * @property {import("../catalog/verdicts.js").Severity} [Severity] Added by judged(), if some are failing.
 * @property {boolean} [Transparent]
 * @property {boolean} [IntentionsHidden]
 */
/**
 * @typedef {object} ApiEdge
 * @property {number} From
 * @property {number} To
 * @property {"allow" | "deny" | "l7" | "unknown" | "none"} Decision
 * @property {string} [IntentionSource]
 * @property {string} [IntentionDestination]
 * @property {boolean} [Declared]
 * @property {boolean} [NotExported]
 * @property {string} [NoEndpoints]
 * @property {string} [Via]
 * @property {string} [LastAllowed]
 * @property {string} [LastDenied]
 */
/**
 * @typedef {{Services: ApiService[], Edges: ApiEdge[], DefaultAllow: boolean, Truncated: boolean,
 *   FilteredByACLs: boolean}} ApiTopology
 */
/**
 * @typedef {{id: string, api: ApiService, severity: number, is_outdated: boolean, callers: Edge[],
 *   upstreams: Edge[]}} Service
 */
/** @typedef {import("./traffic.js").Flow} Flow */
/** @typedef {import("./traffic.js").Rates} Rates */
/**
 * @typedef {{api: ApiEdge, from: Service, to: Service, severity: number, flow?: Flow, is_traffic_only?: boolean}} Edge
 */
/** @typedef {{services: Service[], edges: Edge[]}} Mesh */

export const SERVICES_DRAWN_MAX = 40;
export const EDGES_DRAWN_MAX = 100;
const NEIGHBORS_DRAWN_MAX = 7;
const ALL_NEIGHBORS_MAX = 20;
const HUB_DEGREE_MIN = 30;

/** @type {Record<string, number>} */
const HEALTH_SEVERITY = {down: 5, critical: 3, warning: 1};
const MISSING_SEVERITY = 4,
  BLOCKED_SEVERITY = 2;

const FAILING_SHARE_MIN = 0.05; // as in actors/problems/cluster_rules.cpp

/** @param {Rates} rates */
export const attempts_of = rates => rates.Requests ?? rates.Connections ?? 0;
/** @param {Rates} rates */
export const failed_share = rates => (rates.Failed ? Math.min(1, rates.Failed / attempts_of(rates)) : 0);
/** @param {Edge} edge */
export const current_rates = edge => edge.flow?.History.find(each => each.MinutesAgo === 0);
/** @param {Flow} [flow] */
const is_active = flow => Boolean(flow?.History.some(each => attempts_of(each) || each.Open));

/** @param {Edge} edge */
export const is_observed = ({api, flow}) => Boolean(api.LastAllowed || api.LastDenied) || is_active(flow);
/** Something is set up to connect, or has tried to. @param {Edge} edge */
export const is_used = edge => Boolean(edge.api.Declared) || is_observed(edge);
/** @param {Edge} edge */
export const is_blocked = edge => edge.api.Decision === "deny" && is_used(edge);

/** Why it fails although no intention denies it: NoEndpoints, "down", "l7" or "errors". @param {Edge} edge */
export function fault_of(edge) {
  const {api, flow} = edge;
  if (api.Decision === "deny") return undefined;
  if (api.NoEndpoints) return api.NoEndpoints;
  if (api.Declared && ["down", "missing"].includes(edge.to.api.Health ?? "")) return "down";
  // Only built-in proxies have an audit mode.
  if (api.Decision === "l7" && (flow ? flow.BuiltInDestination : api.LastDenied)) return "l7";
  const rates = current_rates(edge);
  return rates && failed_share(rates) >= FAILING_SHARE_MIN ? "errors" : undefined;
}

/** @param {Service} service */
export const is_wildcard = service => service.api.Name === "*";

/** @param {ApiService} service */
export const id_of = ({Name, Kind, Datacenter, Peer}) =>
  JSON.stringify([Name.toLowerCase(), Datacenter ?? "", Peer ?? "", Kind === "prepared-query"]);

/** @param {ApiService} api @param {boolean} is_outdated @returns {Service} */
const service_of = (api, is_outdated) => ({
  id: id_of(api),
  api,
  severity: HEALTH_SEVERITY[api.Health ?? ""] ?? 0,
  is_outdated,
  callers: [],
  upstreams: [],
});

/**
 * @param {ApiTopology} topology
 * @param {(service: ApiService, total: number, failing: number) => import("../catalog/verdicts.js").Verdict} verdict_of
 * @returns {ApiTopology}
 */
export function judged(topology, verdict_of) {
  const services = topology.Services.map(api => {
    if (!api.Failing) return api;
    const {status, total, failing} = verdict_of(api, api.Instances ?? 0, api.Failing);
    const health = status === "passing" ? status : api.Health;
    return {...api, Health: health, Severity: status, Instances: total, Failing: failing};
  });
  return {...topology, Services: services};
}

/** Traffic that nothing declares gets an edge of its own. @param {Mesh} mesh @param {Flow[]} flows */
function add_flows({services, edges}, flows) {
  const by_id = new Map(services.map(each => [each.id, each]));
  const by_ends = new Map(edges.map(each => [each.from.id + each.to.id, each]));
  /** @param {ApiService} end */
  const service_at = end => {
    const service = by_id.get(id_of(end)) ?? service_of({...end, Health: "unknown"}, false);
    if (!by_id.has(service.id)) services.push(service);
    by_id.set(service.id, service);
    return service;
  };
  for (const flow of flows) {
    const key = id_of(flow.Source) + id_of(flow.Destination);
    const known = by_ends.get(key);
    if (!known && is_active(flow)) {
      const [from, to] = [service_at(flow.Source), service_at(flow.Destination)];
      edges.push({api: {From: -1, To: -1, Decision: "unknown"}, from, to, severity: 0, flow, is_traffic_only: true});
      by_ends.set(key, edges[edges.length - 1]);
    } else if (known && (!current_rates(known) || flow.History[0].Requests)) {
      // Envoy's requests say more than the connections that a built-in proxy has counted.
      known.flow = {
        ...flow,
        BuiltInDestination: flow.BuiltInDestination || Boolean(current_rates(known) && known.flow?.BuiltInDestination),
      };
    }
  }
}

/**
 * @param {ApiTopology} topology @param {Flow[]} flows @param {boolean} is_outdated Its health is the last known.
 * @returns {Mesh}
 */
export function mesh_of(topology, flows, is_outdated) {
  const services = topology.Services.map(api => service_of(api, is_outdated));
  /** @type {Edge[]} */
  const edges = topology.Edges.map(api => ({api, from: services[api.From], to: services[api.To], severity: 0}));
  if (flows.length > 0) add_flows({services, edges}, flows);
  for (const edge of edges) {
    edge.from.upstreams.push(edge);
    edge.to.callers.push(edge);
    // A name without instances matters only if something depends on it.
    if (edge.to.api.Health === "missing" && edge.api.Declared) edge.to.severity = MISSING_SEVERITY;
  }
  for (const edge of edges) if (is_used(edge)) edge.severity = edge.to.severity;
  for (const edge of edges.filter(each => is_blocked(each) || fault_of(each))) {
    edge.severity = Math.max(edge.severity, BLOCKED_SEVERITY);
    edge.from.severity = Math.max(edge.from.severity, BLOCKED_SEVERITY);
  }
  return {services, edges};
}

/** @param {string} a @param {string} b */
const by_text = (a, b) => (a < b ? -1 : Number(a > b));
/** @param {Service} service */
const degree = service => service.callers.length + service.upstreams.length;
/** @param {Service} a @param {Service} b */
export const worst_service_first = (a, b) => b.severity - a.severity || degree(b) - degree(a) || by_text(a.id, b.id);
/** @param {Edge} a @param {Edge} b */
export const worst_edge_first = (a, b) =>
  b.severity - a.severity ||
  b.from.severity - a.from.severity ||
  Number(is_used(b)) - Number(is_used(a)) ||
  by_text(a.from.id, b.from.id) ||
  by_text(a.to.id, b.to.id);

/**
 * The callers of a service, their callers and so on, and likewise its upstreams. A path ends at the wildcard, which
 * would lead to everything.
 * @param {Service} focus @param {number} depth @returns {Mesh}
 */
export function around(focus, depth) {
  const services = new Set([focus]);
  /** @type {Set<Edge>} */
  const edges = new Set();
  for (const [side, end] of /** @type {const} */ ([
    ["callers", "from"],
    ["upstreams", "to"],
  ])) {
    const seen = new Set([focus]);
    let level = [focus];
    for (let step = 0; step < depth; step++) {
      const found = level.flatMap(service => service[side]);
      level = [];
      for (const edge of found) {
        edges.add(edge);
        services.add(edge[end]);
        if (!seen.has(edge[end]) && !is_wildcard(edge[end])) level.push(edge[end]);
        seen.add(edge[end]);
      }
    }
  }
  return {services: [...services], edges: [...edges]};
}

/**
 * The services that pass the test, with their connections and the other ends of these.
 * @param {Mesh} mesh @param {(service: Service) => boolean} wanted @param {(edge: Edge) => boolean} [wanted_edge]
 * @returns {Mesh}
 */
export function narrowed(mesh, wanted, wanted_edge = () => true) {
  const matches = new Set(mesh.services.filter(wanted));
  const edges = mesh.edges.filter(edge => (matches.has(edge.from) || matches.has(edge.to)) && wanted_edge(edge));
  return {services: [...new Set([...matches, ...edges.flatMap(edge => [edge.from, edge.to])])], edges};
}

/**
 * As much of a mesh as one can read. It grows from the first services, by their worst connections.
 * @param {Mesh} mesh @param {Service[]} first By importance. @param {boolean} is_focused On first[0].
 * @returns {Mesh}
 */
export function drawn_part(mesh, first, is_focused) {
  const available = new Set(mesh.edges);
  /** @type {Set<Service>} */
  const shown = new Set();
  /** @type {Set<Edge>} */
  const reasons = new Set();
  const has_room = () => shown.size < SERVICES_DRAWN_MAX;
  /** @param {Edge[]} edges @param {number} most */
  const follow = (edges, most) => {
    const fresh = edges.filter(edge => available.has(edge) && !(shown.has(edge.from) && shown.has(edge.to)));
    for (const edge of fresh.sort(worst_edge_first).slice(0, most)) {
      if (!has_room()) return;
      shown.add(edge.from).add(edge.to);
      reasons.add(edge);
    }
  };
  if (is_focused) {
    shown.add(first[0]);
    for (const service of shown) {
      const most = service === first[0] ? NEIGHBORS_DRAWN_MAX : 3;
      const is_small = mesh.services.length <= ALL_NEIGHBORS_MAX;
      follow(service.callers, is_small ? Infinity : most);
      follow(service.upstreams, is_small ? Infinity : most);
    }
  } else {
    // Problems take at most half of the room before any gets a neighbor.
    for (const service of first.slice(0, SERVICES_DRAWN_MAX / 2)) if (service.severity > 0) shown.add(service);
    for (const service of [...shown]) follow(service.callers, 1);
    for (const service of first) {
      if (!has_room()) break;
      shown.add(service);
      follow(service.callers, 3);
      if (service.severity === 0 || service.upstreams.some(edge => edge.severity > 0)) follow(service.upstreams, 3);
    }
  }
  // Healthy lines to a service that everything calls would bury the rest.
  const is_cut = !is_focused && shown.size < mesh.services.length;
  const is_clutter = (/** @type {Edge} */ edge) =>
    is_cut && edge.severity === 0 && Math.max(degree(edge.from), degree(edge.to)) >= HUB_DEGREE_MIN;
  const between = [...shown]
    .flatMap(service => service.upstreams)
    .filter(edge => available.has(edge) && shown.has(edge.to) && !reasons.has(edge) && !is_clutter(edge));
  return {services: [...shown], edges: [...reasons, ...between.sort(worst_edge_first)].slice(0, EDGES_DRAWN_MAX)};
}
