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
/** @typedef {{api: ApiEdge, from: Service, to: Service, severity: number}} Edge */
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

/** @param {ApiEdge} edge */
export const is_observed = edge => Boolean(edge.LastAllowed || edge.LastDenied);
/** Something is set up to connect, or has tried to. @param {ApiEdge} edge */
export const is_used = edge => Boolean(edge.Declared) || is_observed(edge);
/** @param {ApiEdge} edge */
export const is_blocked = edge => edge.Decision === "deny" && is_used(edge);
/** @param {Service} service */
export const is_wildcard = service => service.api.Name === "*";

/** @param {ApiService} service */
export const id_of = ({Name, Kind, Datacenter, Peer}) =>
  JSON.stringify([Name.toLowerCase(), Datacenter ?? "", Peer ?? "", Kind === "prepared-query"]);

/** @param {ApiTopology} topology @param {boolean} is_outdated Its health is the last known. @returns {Mesh} */
export function mesh_of(topology, is_outdated) {
  /** @type {Service[]} */
  const services = topology.Services.map(api => ({
    id: id_of(api),
    api,
    severity: HEALTH_SEVERITY[api.Health ?? ""] ?? 0,
    is_outdated,
    callers: [],
    upstreams: [],
  }));
  const edges = topology.Edges.map(api => {
    const edge = {api, from: services[api.From], to: services[api.To], severity: 0};
    edge.from.upstreams.push(edge);
    edge.to.callers.push(edge);
    // A name without instances matters only if something depends on it.
    if (edge.to.api.Health === "missing" && api.Declared) edge.to.severity = MISSING_SEVERITY;
    return edge;
  });
  for (const edge of edges) {
    const reached = is_used(edge.api) ? edge.to.severity : 0;
    edge.severity = Math.max(reached, is_blocked(edge.api) ? BLOCKED_SEVERITY : 0);
  }
  for (const {api, from} of edges) if (is_blocked(api)) from.severity = Math.max(from.severity, BLOCKED_SEVERITY);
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
  Number(is_used(b.api)) - Number(is_used(a.api)) ||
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
