// A discovery chain as steps and the links between them. Pure.

/** @typedef {{Name: string, Present?: boolean, Invert?: boolean} & Record<string, unknown>} FieldMatch */
/**
 * @typedef {object} HttpMatch
 * @property {string} [PathExact]
 * @property {string} [PathPrefix]
 * @property {string} [PathRegex]
 * @property {boolean} [CaseInsensitive]
 * @property {string[]} [Methods]
 * @property {FieldMatch[]} [Header]
 * @property {FieldMatch[]} [QueryParam]
 */
/** @typedef {{Service?: string, ServiceSubset?: string, Datacenter?: string, Peer?: string}} Destination */
/** @typedef {Destination & {PrefixRewrite?: string, NumRetries?: number, RequestTimeout?: string}} RouteDestination */
/**
 * @typedef {Destination & {Service: string, Subset?: {Filter?: string, OnlyPassing?: boolean}, External?:
 * boolean}} Target
 */
/**
 * @typedef {object} ChainNode
 * @property {"router" | "splitter" | "resolver"} Type
 * @property {string} Name
 * @property {{Definition?: {Match?: {HTTP?: HttpMatch}, Destination?: RouteDestination}, NextNode: string}[]} [Routes]
 * @property {{Definition?: Destination, Weight?: number, NextNode: string}[]} [Splits]
 * @property {{Target: string, Default?: boolean, ConnectTimeout?: string, Failover?: {Targets?: string[]}}} [Resolver]
 * @property {{Policy?: string}} [LoadBalancer]
 */
/**
 * @typedef {{ServiceName: string, Datacenter: string, Protocol: string, Default?: boolean, StartNode: string,
 *   Nodes: Record<string, ChainNode>, Targets: Record<string, Target>}} Chain
 */
/** @typedef {{Name: string, Redirect?: Destination}} ResolverEntry */
/**
 * @typedef {object} Step
 * @property {string} id
 * @property {"Router" | "Splitter" | "Redirect" | "Resolver" | "Target"} type
 * @property {string} name
 * @property {string} detail
 * @property {string} [entry] KIND/NAME of its config entry, if it has one.
 * @property {Target} [target]
 */
/** @typedef {{from: Step, to: Step, label: string, is_failover: boolean}} Link */

/** @param {string} what @param {FieldMatch} match */
function field_text(what, match) {
  const tests = {Exact: "=", Prefix: "starts with", Suffix: "ends with", Regex: "matches"};
  const found = Object.entries(tests).find(([key]) => match[key]);
  return `${match.Invert ? "not " : ""}${what} ${match.Name} ${found ? `${found[1]} ${match[found[0]]}` : "is present"}`;
}

/** @param {HttpMatch | undefined} match @param {RouteDestination | undefined} to */
function route_text(match = {}, to = {}) {
  const conditions = [
    match.Methods?.join(" or "),
    match.PathExact && `path = ${match.PathExact}`,
    match.PathPrefix && (match.PathPrefix !== "/" || to.PrefixRewrite) && `path starts with ${match.PathPrefix}`,
    match.PathRegex && `path matches ${match.PathRegex}`,
    match.CaseInsensitive && "in any case",
    ...(match.Header ?? []).map(each => field_text("header", each)),
    ...(match.QueryParam ?? []).map(each => field_text("query", each)),
  ].filter(Boolean);
  const effects = [
    to.PrefixRewrite && `rewrite to ${to.PrefixRewrite}`,
    to.NumRetries && `retries: ${to.NumRetries}`,
    to.RequestTimeout && `timeout ${to.RequestTimeout}`,
  ].filter(Boolean);
  return (conditions.join(", ") || "any request") + (effects.length ? ` (${effects.join(", ")})` : "");
}

/** @param {Destination} to @param {string} datacenter This one. */
function place_text(to, datacenter) {
  return [
    to.ServiceSubset && `subset ${to.ServiceSubset}`,
    to.Peer && `peer ${to.Peer}`,
    to.Datacenter && to.Datacenter !== datacenter && `in ${to.Datacenter}`,
  ]
    .filter(Boolean)
    .join(", ");
}

/** @param {ChainNode} node */
const service_of = node => node.Name.replace(/\.default\.default$/, "");

class Builder {
  /** @type {Map<string, Step>} */
  steps = new Map();
  /** @type {Link[]} */
  links = [];

  /** @param {Chain} chain @param {ResolverEntry[]} resolvers */
  constructor(chain, resolvers) {
    this.chain = chain;
    this.resolvers = new Map(resolvers.map(entry => [entry.Name.toLowerCase(), entry]));
  }

  /** @param {Step} step @param {(step: Step) => void} [expand] Adds what follows a new step. */
  add(step, expand) {
    const known = this.steps.get(step.id);
    if (known) return known;
    this.steps.set(step.id, step);
    expand?.(step);
    return step;
  }

  /** @param {Step} from @param {() => Step} next @param {string} [label] */
  link(from, next, label = "", is_failover = false) {
    const position = this.links.length; // a link is listed before those that follow it
    this.links.splice(position, 0, {from, to: next(), label, is_failover});
  }

  /**
   * The compiled chain has followed redirects already, so they are taken from the entries.
   * @param {string} service As it was asked for. @param {string} key Of the chain's node.
   * @param {string[]} passed @returns {Step}
   */
  reach(service, key, passed = []) {
    const name = service.toLowerCase();
    const redirect = this.resolvers.get(name)?.Redirect;
    if (this.chain.Nodes[key].Type !== "resolver" || !redirect || passed.includes(name)) return this.node(key);
    const next = redirect.Service || service;
    const detail = ["to " + next, place_text(redirect, "")].filter(Boolean).join(", ");
    return this.add(
      {id: JSON.stringify([name, key]), type: "Redirect", name: service, detail, entry: `service-resolver/${service}`},
      step => this.link(step, () => (redirect.Peer ? this.node(key) : this.reach(next, key, [...passed, name]))),
    );
  }

  /** @param {string} id @returns {Step} */
  target(id) {
    const target = this.chain.Targets[id];
    return this.add({
      id: `target:${id}`,
      type: "Target",
      name: target.Service,
      target,
      detail: place_text(target, this.chain.Datacenter),
    });
  }

  /** @param {string} key @returns {Step} */
  node(key) {
    const node = this.chain.Nodes[key];
    if (node.Resolver) return this.resolver(key, node.Resolver, node.LoadBalancer?.Policy);
    const name = service_of(node);
    const type = node.Type === "router" ? "Router" : "Splitter";
    const detail = node.Routes ? "first match wins" : "by weight";
    return this.add({id: key, type, name, detail, entry: `service-${node.Type}/${name}`}, step => {
      node.Routes?.forEach(({Definition: rule, NextNode}, i) =>
        this.link(
          step,
          () => this.reach(rule?.Destination?.Service || name, NextNode),
          `${i + 1}. ${route_text(rule?.Match?.HTTP, rule?.Destination)}`,
        ),
      );
      for (const {Definition, Weight, NextNode} of node.Splits ?? [])
        this.link(step, () => this.reach(Definition?.Service || name, NextNode), `${Weight ?? 0}%`);
    });
  }

  /** @param {string} key @param {NonNullable<ChainNode["Resolver"]>} resolver @param {string} [policy] */
  resolver(key, resolver, policy) {
    const target = this.chain.Targets[resolver.Target];
    const entry = this.resolvers.get(target.Service.toLowerCase());
    const failover = resolver.Failover?.Targets ?? [];
    if (failover.length === 0 && (!entry || entry.Redirect)) return this.target(resolver.Target);
    const detail = [place_text(target, this.chain.Datacenter), policy?.replaceAll("_", " ")].filter(Boolean).join(", ");
    return this.add(
      {
        id: key,
        type: "Resolver",
        name: target.Service,
        entry: `service-resolver/${target.Service}`,
        detail: detail || `connect timeout ${resolver.ConnectTimeout}`,
      },
      step => {
        this.link(step, () => this.target(resolver.Target), failover.length ? "primary" : "");
        failover.forEach((id, i) => this.link(step, () => this.target(id), `failover ${i + 1}`, true));
      },
    );
  }
}

/** @param {Chain} chain @param {ResolverEntry[]} resolvers @returns {{steps: Step[], links: Link[]}} */
export function steps_of(chain, resolvers) {
  const builder = new Builder(chain, resolvers);
  builder.reach(chain.ServiceName, chain.StartNode);
  return {steps: [...builder.steps.values()], links: builder.links};
}

/**
 * @typedef {object} Instance
 * @property {{Node: string}} Node
 * @property {{ID: string, Kind?: string, Proxy?: {DestinationServiceID?: string}}} Service
 * @property {{Status: string}[]} Checks
 */

/** @param {Instance} proxy @param {Instance} instance */
function serves({Node, Service}, instance) {
  if (Service.Kind === "terminating-gateway") return true;
  const id = Service.Proxy?.DestinationServiceID;
  return Boolean(Service.Kind) && Node.Node === instance.Node.Node && (!id || id === instance.Service.ID);
}

/**
 * Requests follow the health of the proxies, which need not reflect that of the instances behind them.
 * @param {Instance[]} proxies Or native instances. @param {Instance[]} own The service's, at least those with problems.
 * @param {boolean} only_passing @param {"warning" | "critical"} severity The service's, for when only some are failing.
 * @returns {{tone: "passing" | "warning" | "critical", text: string, hint?: string}}
 */
export function health_of(proxies, own, only_passing, severity) {
  if (proxies.length === 0) return {tone: "critical", text: "no mesh instances"};
  const count = (/** @type {Instance[]} */ instances, /** @type {string[]} */ states) =>
    instances.filter(each => each.Checks.some(check => states.includes(check.Status))).length;
  const instances = (/** @type {number} */ number) => `${number} instance${number === 1 ? "" : "s"}`;
  const total = proxies.length;
  const all = proxies.some(each => each.Service.Kind)
    ? `${total} ${total === 1 ? "proxy" : "proxies"}`
    : instances(total);
  const failing = count(proxies, only_passing ? ["critical", "warning"] : ["critical"]);
  if (failing > 0) return {tone: failing < total ? severity : "critical", text: `${failing} of ${all} failing`};
  const behind = own.filter(instance => proxies.some(proxy => serves(proxy, instance)));
  const down = count(behind, ["critical"]);
  if (down > 0)
    return {
      tone: down < total ? severity : "critical",
      text: `${instances(down)} failing`,
      hint: "No proxy is failing, so requests still go there. A sidecar needs an alias check to follow its service.",
    };
  const [warning, own_warning] = [count(proxies, ["warning"]), count(behind, ["warning"])];
  if (warning > 0) return {tone: "warning", text: `${warning} of ${all} warning`};
  if (own_warning > 0) return {tone: "warning", text: `${instances(own_warning)} warning`};
  return {tone: "passing", text: `${all} healthy`};
}
