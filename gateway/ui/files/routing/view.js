// Where requests for a service go: #/routing/SERVICE.
import {Verdicts} from "../catalog/verdicts.js";
import {message_of, part, read} from "../core/api.js";
import {card, h, link, note, quiet, redraw, status, table, user_text} from "../core/dom.js";
import {is_down} from "../core/health.js";
import {datacenter, place} from "../core/route.js";
import {Canvas} from "../graph/canvas.js";
import {service_heading, service_tabs} from "../topology/tabs.js";
import {counted} from "../topology/words.js";
import {health_of, steps_of} from "./model.js";

/** @typedef {import("./model.js").Step} Step */
/** @typedef {{tone: import("../graph/parts.js").Tone, text: string, problem?: string, hint?: string}} Health */

const LINKS_DRAWN_MAX = 80;
const ROWS_MAX = 500;
const TARGETS_CHECKED_MAX = 40;
const REFRESH_MS = 3000;
const TIMEOUT_MS = 10000;
const RETRY_MS = 15000;
const WITH_PROBLEMS = 'Checks.Status == "critical" or Checks.Status == "warning"';

/**
 * The instances that a proxy would use.
 * @param {import("./model.js").Target} target @param {Verdicts | null} verdicts Null unless it is in this datacenter.
 * @returns {Promise<Health>}
 */
async function read_health({Service, Datacenter, Peer, Subset, External}, verdicts) {
  if (External) return {tone: "unknown", text: "external"};
  /** @param {string} endpoint @param {string | undefined} filter */
  const read_instances = (endpoint, filter) => {
    const query = new URLSearchParams({...(filter && {filter}), ...(Peer && {peer: Peer})});
    const options = {dc: Peer ? undefined : Datacenter, stale: true, timeout_ms: TIMEOUT_MS};
    return read(`health/${endpoint}/${part(Service)}?${query}`, options);
  };
  try {
    const found = await read_instances("connect", Subset?.Filter);
    const own = await read_instances("service", WITH_PROBLEMS);
    const listed = verdicts?.listed.get(Service);
    /** @type {any[]} */
    const all = found.body ?? [];
    const live = all.filter(each => !is_down(each.Checks));
    const are_dead_replaced = verdicts?.is_complete && !listed && live.length > 0;
    const severity = listed?.Severity === "critical" ? "critical" : "warning";
    const health = health_of(are_dead_replaced ? live : all, own.body ?? [], Boolean(Subset?.OnlyPassing), severity);
    if (found.filtered && (health.tone === "passing" || !found.body?.length))
      return {tone: "unknown", text: "hidden by ACLs"};
    if (found.stale || found.peer_age) return {tone: "unknown", text: `was: ${health.text}`};
    return health;
  } catch (error) {
    return {tone: "unknown", text: "health unknown", problem: message_of(error)};
  }
}

/** @param {Step} step */
function link_of({entry, target}) {
  if (entry) return place("config", [entry.slice(0, entry.indexOf("/")), entry.slice(entry.indexOf("/") + 1)]);
  return place(
    "service",
    target?.Service,
    target?.Peer ? {peer: target.Peer} : target?.Datacenter === datacenter() ? {} : {dc: target?.Datacenter},
  );
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const name = here.name;
  if (!name)
    return {element: card("Routing", note("Choose a service in the ", link(place("topology"), "topology"), "."))};
  /** @type {import("./model.js").Chain | null} */
  let chain = null;
  /** @type {import("./model.js").ResolverEntry[] | null} */
  let resolvers = null;
  /** @type {ReturnType<typeof steps_of>} */
  let graph = {steps: [], links: []};
  /** @type {Map<string, Health>} */
  const health = new Map();
  const canvas = new Canvas("Graph of the routing", frame);
  const summary = h("div", {class: "graph-summary"}, note("Loading…"));
  const rows = h("div", {class: "graph-rows"});
  const listing = card("Steps", rows);
  canvas.element.hidden = listing.hidden = true;

  /** @param {Step} step @returns {Health} */
  const health_at = step => health.get(step.id) ?? {tone: "unknown", text: "not checked"};

  /** @param {Step} step @returns {import("../graph/parts.js").DrawnNode} */
  function node_of(step) {
    const {tone, text} = step.target ? health_at(step) : {tone: /** @type {const} */ ("plain"), text: step.detail};
    const caption = step.target && step.detail ? step.detail : step.type;
    const is_remote = step.target && step.target.Datacenter !== chain?.Datacenter;
    return {
      id: step.id,
      caption,
      title: step.name,
      detail: text,
      tone,
      href: link_of(step),
      classes: is_remote ? "remote" : "",
      description: [`${step.type} ${step.name}`, step.detail, step.target && text].filter(Boolean).join(", "),
    };
  }

  /** @param {Step} step */
  function cell_of(step) {
    const {tone, text, problem, hint} = health_at(step);
    const remark = problem || hint;
    const filter = step.target?.Subset?.Filter;
    return [
      `${step.type} `,
      link(link_of(step), user_text(step.name)),
      " ",
      quiet(user_text([step.detail, filter].filter(Boolean).join(": "))),
      " ",
      step.target && [status(tone, text), remark && [" ", quiet(user_text(remark))]],
    ];
  }

  /** @param {string} kind */
  function entry_link(kind) {
    const is_own = (/** @type {string} */ other) => other.toLowerCase() === name.toLowerCase();
    const exists =
      kind === "resolver"
        ? resolvers?.some(entry => is_own(entry.Name))
        : graph.steps.some(step => step.type.toLowerCase() === kind && is_own(step.name));
    return link(place("config", [`service-${kind}`, name]), exists ? kind : `create ${kind}`);
  }

  function draw() {
    if (!chain || !resolvers || frame.closed) return;
    const links = graph.links.slice(0, LINKS_DRAWN_MAX);
    const steps = [...new Set([graph.steps[0], ...links.flatMap(each => [each.from, each.to])])];
    const kinds = chain.Protocol === "tcp" ? ["resolver"] : ["router", "splitter", "resolver"];
    redraw(
      summary,
      h(
        "p",
        {},
        "Protocol ",
        user_text(chain.Protocol),
        ". ",
        graph.links.length === 0 &&
          "No router, splitter or resolver applies: connections go to the service's own instances. ",
        graph.links.length > links.length &&
          `The graph shows only the first ${links.length} of ${counted(graph.links.length, "step")}, and the table at most ${ROWS_MAX}.`,
      ),
      note(
        "Config entries: ",
        kinds.map((kind, i) => [i > 0 && ", ", entry_link(kind)]),
      ),
    );
    canvas.show(
      {
        nodes: steps.map(node_of),
        edges: links.map(({from, to, label, is_failover}) => ({
          id: JSON.stringify([from.id, to.id, label]),
          from: from.id,
          to: to.id,
          text: label,
          classes: is_failover ? "failover" : "",
          description: `${from.type} ${from.name} to ${to.type} ${to.name} ${label}`,
        })),
      },
      false,
    );
    listing.hidden = false;
    const cells = graph.links
      .slice(0, ROWS_MAX)
      .map(each => [cell_of(each.from), user_text(each.label || "always"), cell_of(each.to)]);
    redraw(rows, table(["From", "When", "To"], cells, cell_of(graph.steps[0])));
  }

  // Two requests at a time: the other datacenters and peers share one, so they cannot delay this datacenter's targets.
  /** @type {Set<boolean>} */
  const busy = new Set();
  /** @type {Map<string, {until: number, health: Health}>} Datacenters that have failed to respond. */
  const failures = new Map();
  /** @param {boolean} is_local */
  async function check(is_local) {
    if (busy.has(is_local)) return;
    busy.add(is_local);
    for (const {id, target} of graph.steps.filter(step => step.target).slice(0, TARGETS_CHECKED_MAX)) {
      const where = target?.Datacenter ?? "";
      if (!target || (where === chain?.Datacenter) !== is_local || frame.closed) continue;
      const failure = failures.get(where);
      const is_paused = failure && failure.until > Date.now();
      const found = is_paused ? failure.health : await read_health(target, is_local && !target.Peer ? verdicts : null);
      if (found.problem && where && !is_local && !is_paused)
        failures.set(where, {until: Date.now() + RETRY_MS, health: found});
      health.set(id, found);
      draw();
    }
    busy.delete(is_local);
  }
  const check_targets = () => [true, false].forEach(check);
  const verdicts = new Verdicts(frame, () => check(true));

  function rebuild() {
    if (!chain || !resolvers) return;
    graph = steps_of(chain, resolvers);
    draw();
    check_targets();
  }
  function on_error() {
    chain = null;
    graph = {steps: [], links: []};
    canvas.element.hidden = listing.hidden = true;
    redraw(summary, note("The routing could not be read."));
  }
  frame.watch(
    `discovery-chain/${part(name)}`,
    body => {
      chain = body?.Chain ?? null;
      rebuild();
    },
    {on_error},
  );
  frame.watch("config/service-resolver", body => {
    resolvers = body ?? [];
    rebuild();
  });
  frame.poll(check_targets, REFRESH_MS);

  return {
    element: h(
      "div",
      {},
      card(
        "",
        h("div", {class: "head"}, service_heading(name)),
        service_tabs(name, "routing"),
        summary,
        canvas.element,
      ),
      listing,
    ),
  };
}
