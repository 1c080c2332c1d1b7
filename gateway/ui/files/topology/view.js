// Which services talk to which: #/topology and #/topology/SERVICE.
import {unjudged, Verdicts} from "../catalog/verdicts.js";
import {button, card, h, link, note, redraw, user_text} from "../core/dom.js";
import {place, set_query} from "../core/route.js";
import {token} from "../core/session.js";
import {Canvas} from "../graph/canvas.js";
import {dashboard_link} from "./dashboard.js";
import {drawing_of, legend} from "./drawing.js";
import * as model from "./model.js";
import {connection_table} from "./table.js";
import {service_heading, service_tabs} from "./tabs.js";
import {follow_traffic} from "./traffic.js";
import {count_text, counted} from "./words.js";

/** @typedef {import("./model.js").Mesh} Mesh */
/** @typedef {import("./model.js").Service} Service */

const ROWS_STEP = 50;
const SEARCH_DELAY_MS = 150;

/** @param {string} label @param {string[][]} options @param {string} chosen @param {(value: string) => void} change */
function choice(label, options, chosen, change) {
  /** @type {HTMLSelectElement} */
  const select = h(
    "select",
    {onchange: () => change(select.value)},
    options.map(([value, text]) => h("option", {value, selected: value === chosen}, text)),
  );
  return h("label", {class: "graph-control"}, h("span", {}, label), select);
}

/** @param {Mesh} selected @param {Mesh} drawn */
function extent_text(selected, drawn) {
  const services = (/** @type {Mesh} */ mesh) => mesh.services.filter(each => !model.is_wildcard(each)).length;
  const problems = (/** @type {Mesh} */ mesh) => mesh.services.filter(each => each.severity > 0).length;
  const blocked = selected.edges.filter(model.is_blocked);
  const tried = blocked.filter(model.is_observed).length;
  const observed = selected.edges.filter(model.is_observed).length;
  const failing = selected.edges.filter(model.fault_of).length;
  const totals = `${counted(services(selected), "service")} and ${counted(selected.edges.length, "connection")}`;
  const denied = [
    tried && `${count_text(tried)} observed`,
    blocked.length > tried && `${count_text(blocked.length - tried)} declared but not observed`,
  ].filter(Boolean);
  const all =
    `${totals}${observed ? `, ${count_text(observed)} observed` : ""}.` +
    (denied.length ? ` Denied: ${denied.join(", ")}.` : "") +
    (failing ? ` Failing: ${count_text(failing)}.` : "");
  if (drawn.edges.length === selected.edges.length && drawn.services.length === selected.services.length) return all;
  const hidden = problems(selected) - problems(drawn);
  return (
    `${all} The graph shows only ${counted(services(drawn), "service")} and ` +
    `${counted(drawn.edges.length, "connection")}, worst first` +
    (hidden > 0 ? `, and leaves out ${counted(hidden, "service")} with problems` : "") +
    ". Search, open a service, or use the table for the rest."
  );
}

/**
 * What holds for connections that are not drawn.
 * @param {import("./model.js").ApiTopology} topology
 * @param {Service} [focus]
 */
function default_text(topology, focus) {
  if (focus?.api.IntentionsHidden) return "Your token cannot read this service's intentions.";
  const is_any = (/** @type {number} */ position) =>
    topology.Services[position].Name === "*" && !topology.Services[position].Peer;
  const for_all = topology.Edges.find(edge => is_any(edge.From) && is_any(edge.To));
  const transparent = focus?.api.Transparent
    ? " Its transparent proxy may also reach any other service that allows it."
    : "";
  if (for_all)
    return `Without another intention, * → * ${for_all.Decision === "allow" ? "allows" : "denies"} a connection.${transparent}`;
  return `Without an intention, the default policy ${topology.DefaultAllow ? "allows" : "denies"} a connection.${transparent}`;
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const name = here.name;
  const focus_id = name && model.id_of({Name: name, Peer: here.query.get("peer") ?? ""});
  let depth = Math.max(1, Math.min(5, Math.floor(Number(here.query.get("depth"))) || 1));
  let only_problems = here.query.get("show") === "problems";
  let search = "";
  let limit = ROWS_STEP;
  /** @type {{topology: import("./model.js").ApiTopology, mesh: Mesh, meta: import("../core/http.js").Meta} | null} */
  let state = null;
  /** @type {Mesh} */
  let selected = {services: [], edges: []};
  /** @type {{flows: import("./traffic.js").Flow[], gaps: string[]}} */
  let traffic = {flows: [], gaps: []};

  const canvas = new Canvas("Graph of the connections", frame);
  const summary = h("div", {class: "graph-summary"}, note("Loading…"));
  const picture = h("div", {hidden: true}, canvas.element, legend());
  const rows = h("div", {class: "graph-rows"});
  const shown_rows = h("span", {class: "quiet"});
  const more = button("Show more", () => {
    limit += 4 * ROWS_STEP;
    draw_table();
  });
  const listing = card("Connections", rows, h("div", {class: "buttons"}, more, shown_rows));
  listing.hidden = true;

  /** @param {Service} service */
  const matches = service => search !== "" && service.api.Name.toLowerCase().includes(search);

  /** @param {Mesh} mesh @param {Service | undefined} focus */
  function select(mesh, focus) {
    let part = focus ? model.around(focus, depth) : mesh;
    if (search) part = model.narrowed(part, matches);
    if (only_problems)
      part = model.narrowed(
        part,
        each => each.severity > 0,
        edge => edge.severity > 0,
      );
    return focus && !part.services.includes(focus) && part.services.length > 0
      ? {...part, services: [focus, ...part.services]}
      : part;
  }

  /** @param {boolean} is_missing The service that was asked for. */
  function empty_text(is_missing) {
    const doubt = state?.meta.filtered
      ? " among those that your token may read"
      : state?.meta.stale
        ? ", as last known"
        : "";
    if (is_missing) return [user_text(name), ` is not among the services of the mesh${doubt}.`];
    if (search) return `No service matches${doubt}.`;
    if (only_problems) return `No problems are known${doubt}.`;
    if (state?.meta.filtered && !token()) return "Log in to see the services of the mesh.";
    return state?.meta.filtered
      ? "Your token may read no service of the mesh."
      : [
          `No service has a proxy, a gateway or an intention${doubt}. `,
          link(place("services"), "See all services"),
          ".",
        ];
  }

  function draw_table() {
    const {element, total} = connection_table(selected, limit);
    redraw(rows, element);
    more.hidden = total <= limit;
    shown_rows.textContent = total > limit ? `${count_text(limit)} of ${count_text(total)} rows` : "";
  }

  /** @param {boolean} is_new The user asked for something else. */
  function draw(is_new) {
    if (!state || frame.closed) return;
    const {topology, mesh} = state;
    const focus = name ? mesh.services.find(each => each.id === focus_id) : undefined;
    selected = name && !focus ? {services: [], edges: []} : select(mesh, focus);
    const is_empty = selected.services.length === 0;
    const ranked = [...selected.services].sort(
      (a, b) =>
        Number(b === focus) - Number(a === focus) ||
        Number(matches(b)) - Number(matches(a)) ||
        model.worst_service_first(a, b),
    );
    const drawn = model.drawn_part(selected, ranked, Boolean(focus) && !is_empty && !search && !only_problems);
    picture.hidden = listing.hidden = is_empty;
    redraw(
      summary,
      is_empty
        ? note(empty_text(Boolean(name) && !focus))
        : [h("p", {}, extent_text(selected, drawn)), note(default_text(topology, focus))],
      topology.Truncated && h("p", {class: "warning"}, "The mesh has too many connections. Some are missing here."),
      traffic.gaps.map(gap => h("p", {class: "warning"}, gap)),
    );
    canvas.show(
      drawing_of(drawn, selected, focus && drawn.services.includes(focus) ? focus : undefined, matches),
      is_new,
    );
    draw_table();
  }

  const verdicts = new Verdicts(frame, () => update());
  /** @param {import("./model.js").ApiTopology} topology */
  function mesh_of(topology) {
    const judged = model.judged(topology, ({Name, Peer}, total, failing) =>
      Peer ? unjudged(total, failing) : verdicts.of(Name, total, failing),
    );
    return model.mesh_of(judged, traffic.flows, frame.is_outdated);
  }

  frame.watch(
    "internal/ui/topology",
    (topology, meta) => {
      if (!topology) return redraw(summary, note("This agent does not provide the topology."));
      state = {topology, mesh: mesh_of(topology), meta};
      draw(false);
    },
    {
      on_error: () => {
        state = null;
        picture.hidden = listing.hidden = true;
        redraw(summary, note("The topology could not be read."));
      },
    },
  );

  /** @param {boolean} [may_rearrange] If there are new edges. */
  function update(may_rearrange = false) {
    const edges_before = state?.mesh.edges.length;
    if (state) state.mesh = mesh_of(state.topology);
    draw(may_rearrange && state?.mesh.edges.length !== edges_before);
  }
  frame.on_outdated(update);
  follow_traffic(frame, (flows, gaps, is_first) => {
    traffic = {flows, gaps};
    update(is_first);
  });

  const controls = [
    name &&
      choice(
        "Depth",
        ["1", "2", "3", "4", "5"].map(each => [each, each]),
        String(depth),
        value => {
          depth = Number(value);
          set_query({depth: value});
          draw(true);
        },
      ),
    choice(
      "Show",
      [
        ["", "Everything"],
        ["problems", "Problems"],
      ],
      only_problems ? "problems" : "",
      value => {
        only_problems = value === "problems";
        set_query({show: value});
        draw(true);
      },
    ),
  ];
  const has_tabs = name && name !== "*" && !here.query.get("peer");
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let searching;
  return {
    element: h(
      "div",
      {},
      card(
        "",
        h(
          "div",
          {class: "head"},
          name ? service_heading(name) : h("h2", {}, "Topology"),
          controls,
          has_tabs && dashboard_link(name),
        ),
        has_tabs && service_tabs(name, "topology"),
        summary,
        picture,
      ),
      listing,
    ),
    search: "Find a service in the graph",
    filter(text) {
      if (search === text.trim().toLowerCase()) return;
      search = text.trim().toLowerCase();
      limit = ROWS_STEP;
      clearTimeout(searching);
      searching = setTimeout(() => draw(true), SEARCH_DELAY_MS);
    },
  };
}
