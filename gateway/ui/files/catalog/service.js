// One service: its instances with their checks, failing ones first. With ?instance, the details of one.
import {action} from "../core/actions.js";
import {get, part, write} from "../core/api.js";
import {api_root} from "../core/config.js";
import {confirm, copy, notify, prompt} from "../core/dialogs.js";
import {button, fill, h, link, note, quiet, redraw, status, tag, user_text} from "../core/dom.js";
import {is_down, worst} from "../core/health.js";
import {with_query} from "../core/http.js";
import {datacenter, here, place} from "../core/route.js";
import {token} from "../core/session.js";
import {dashboard_link} from "../topology/dashboard.js";
import {check_list} from "./checks.js";
import {diagnosis, shell_quoted} from "./diagnosis.js";
import {has_health, health_choice, order, sort_choice} from "./filters.js";
import {address_of, gateway_services, instance_tables, kind_names} from "./instance.js";
import {of_peer, peer_notice} from "./peers.js";
import {with_sidecars} from "./sidecars.js";

/** @typedef {import("./sidecars.js").Entry} Entry */
/** @typedef {import("./sidecars.js").Instance} Instance */

const shown_max = 200;

/** @param {string} name @param {string} peer @param {any} settings The agent's DebugConfig, if it may be read. */
function lookup_commands(name, peer, settings) {
  const path = with_query(of_peer(`health/service/${part(name)}?passing`, peer), here.dc && `dc=${part(here.dc)}`);
  const lines = [`curl ${token() && '-H "X-Consul-Token: $CONSUL_HTTP_TOKEN" '}${shell_quoted(api_root + path)}`];
  // A DNS name has room for a peer or a datacenter, not for both.
  if (settings?.DNSPort > 0 && !(peer && here.dc)) {
    const scope = peer ? `${peer}.peer.` : here.dc && `${here.dc}.`;
    const host = location.hostname.replace(/[[\]]/g, "");
    lines.push(
      `dig @${host} -p ${settings.DNSPort} ${shell_quoted(`${name}.service.${scope}${settings.DNSDomain}`)} SRV`,
    );
  }
  const item = (/** @type {string} */ line) =>
    h(
      "li",
      {},
      h("code", {}, line),
      " ",
      button("Copy", () => copy(line)),
    );
  return h("ul", {class: "commands"}, lines.map(item));
}

/** @param {Instance} instance */
function actions({Node: {Node: node}, Service: {ID: id, Service: name}, Checks: checks}) {
  const {dc} = here;
  const needs = {resource: "service", segment: name};
  const is_external = !checks.some(check => check.CheckID === "serfHealth");
  const has_agent = !is_external && !is_down(checks);
  const in_maintenance = checks.some(check => check.CheckID === `_service_maintenance:${id}`);

  async function deregister() {
    const why = has_agent ? "" : is_external ? " No agent manages it." : " Its agent registers it again if it returns.";
    const text = ["Deregister ", user_text(id), " on ", user_text(node), ` in ${datacenter()}?${why}`];
    if (!(await confirm("Deregister instance", text, {action: "Deregister", danger: true}))) return;
    if (has_agent) await write("PUT", `agent/service/deregister/${part(id)}?node=${part(node)}`, undefined, {dc});
    else await write("PUT", "catalog/deregister", {Datacenter: datacenter(), Node: node, ServiceID: id}, {dc});
    notify("Deregistered");
  }

  async function set_maintenance() {
    const text = [
      user_text(id),
      " on ",
      user_text(node),
      " will be left out of DNS and of queries for healthy instances.",
    ];
    const reason = in_maintenance ? "" : await prompt("Start maintenance", {action: "Start", label: "Reason", text});
    if (reason === null) return;
    const query = `enable=${!in_maintenance}&reason=${part(reason)}&node=${part(node)}`;
    await write("PUT", `agent/service/maintenance/${part(id)}?${query}`, undefined, {dc});
    notify(in_maintenance ? "Maintenance ended" : "Maintenance started");
  }

  // The key makes redraw() replace the buttons when they would act differently.
  return h(
    "p",
    {class: "buttons", "data-key": `${name}/${has_agent}`},
    has_agent && action(in_maintenance ? "End maintenance" : "Start maintenance", set_maintenance, {needs}),
    action("Deregister", deregister, {needs, class: "danger"}),
  );
}

/** @param {Instance} instance */
function row_of(instance) {
  const {Node: node, Service: service} = instance;
  const address = address_of(instance);
  const labels = [...(service.Tags || []), ...Object.entries(service.Meta || {}).map(each => each.join("="))];
  const words = [node.Node, service.ID, address, ...instance.sidecars.map(address_of), ...labels]
    .join("\n")
    .toLowerCase();
  return {instance, name: `${service.ID} ${node.Node}`, status: worst(instance.Checks), address, labels, words};
}

/** @param {Entry} entry @param {import("../core/dom.js").Child} text */
function instance_link({Node: node, Service: service}, text) {
  const peer = here.query.get("peer") || "";
  return link(place("service", service.Service, {peer, node: node.Node, instance: service.ID}), text);
}

/**
 * @param {ReturnType<typeof row_of>} row
 * @param {import("../core/timeline.js").Timeline | null} timeline Null if imported.
 * @param {boolean} is_open
 */
function instance_details({instance, status: state, address, labels}, timeline, is_open) {
  const [node, id] = [instance.Node.Node, instance.Service.ID];
  const node_link = timeline ? link(place("node", node), user_text(node)) : user_text(node);
  const sidecars = instance.sidecars.map(each => [", sidecar ", instance_link(each, user_text(each.Service.ID))]);
  return h(
    "details",
    {class: `instance ${state}`, open: is_open || state !== "passing", "data-key": `${node}/${id}`},
    h(
      "summary",
      {},
      status(state),
      " ",
      user_text(id),
      " ",
      quiet("on ", user_text(node), ", ", user_text(address), sidecars.length > 0 && ", with a sidecar"),
    ),
    h(
      "p",
      {},
      !is_open && [instance_link(instance, "Details"), " · "],
      "Node ",
      node_link,
      sidecars,
      " ",
      labels.map(tag),
    ),
    check_list(instance.Checks, timeline, `${node}/${id}`),
    timeline && actions(instance),
  );
}

/** @param {string} name @param {string} peer */
function related_views(name, peer) {
  const links = peer
    ? [["All imported services", place("services", "", {peer})]]
    : [
        ["Topology", place("topology", name)],
        ["Routing", place("routing", name)],
        ["Intentions", place("intentions", "", {q: name})],
      ];
  return [links.map(([text, href]) => h("a", {href, class: "button"}, text)), !peer && dashboard_link(name)];
}

/** The value that all entries share, if any. @param {Entry[]} entries @param {(service: any) => string} of */
function common(entries, of) {
  const values = new Set(entries.map(each => of(each.Service)));
  return (values.size === 1 && [...values][0]) || "";
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  const {name} = here;
  const [peer, node, id] = ["peer", "node", "instance"].map(key => here.query.get(key) || "");
  /** @type {ReturnType<typeof row_of>[] | null} */
  let rows = null;
  /** @type {{own?: Entry[], proxies?: Entry[]}} Health is unknown until both have arrived. Peers export no sidecars. */
  const entries = peer ? {proxies: []} : {};
  let wanted = "";
  let diagnosed = "";
  const [about, gateway, diagnoses, tables] = [h("div"), h("div"), h("div"), h("div")];
  const related = h("div", {class: "buttons"}, related_views(name, peer));
  const heading = h("h2", {}, user_text(name));
  const instances = h("div", {class: "instances"}, note("Loading…"));
  const commands = h("div", {}, lookup_commands(name, peer, null));
  const notice = peer_notice();
  const health = health_choice(draw);
  const sort = sort_choice(draw);
  /** @param {{instance: Instance}} row */
  const is_selected = ({instance}) => instance.Service.ID === id && instance.Node.Node === node;

  function draw() {
    if (!rows) return;
    const kept = rows
      .filter(row => !id || is_selected(row))
      .filter(row => has_health(row.status, health.value) && row.words.includes(wanted))
      .sort(order(sort.value));
    const healthy = rows.filter(row => row.status !== "critical").length;
    const is_filtered = frame.has("filtered");
    const count = `${frame.is_outdated ? " was" : ""}: ${healthy} of ${rows.length}${is_filtered ? " visible instances" : ""} healthy`;
    redraw(heading, user_text(name), peer && [" from ", user_text(peer)], rows.length > 0 && count);
    const none = is_filtered ? "No instances are visible with your permissions." : "This service has no instances.";
    redraw(
      instances,
      id && note("Only one instance is shown. ", link(place("service", name, {peer}), "Show all")),
      kept.length === 0 && note(rows.length ? "No instance matches." : none),
      kept.slice(0, shown_max).map(row => instance_details(row, peer ? null : frame.timeline, Boolean(id))),
      kept.length > shown_max && note(`${kept.length - shown_max} more are not shown. Filter to find them.`),
    );
  }

  /** @param {Entry[]} own */
  function draw_kind(own) {
    const kind = common(own, service => service.Kind);
    const destination = common(own, service => service.Proxy?.DestinationServiceName);
    const of = destination && [" of ", link(place("service", destination, {peer}), user_text(destination))];
    redraw(about, kind && note(kind_names[kind] || kind, of));
    redraw(related, related_views(destination || name, peer));
    if (!peer && /^(ingress|terminating|api)-gateway$/.test(kind) && !gateway.firstChild)
      fill(gateway, gateway_services(frame, name, kind));
  }

  /** @param {Instance | undefined} instance */
  function draw_details(instance) {
    redraw(tables, instance && instance_tables(instance));
    const proxies = instance && !peer ? [instance, ...instance.sidecars].filter(each => each.Service.Kind) : [];
    const ids = JSON.stringify(proxies.map(each => each.Service.ID));
    if (ids !== diagnosed) fill(diagnoses, proxies.map(diagnosis));
    diagnosed = ids;
  }

  /** @param {typeof entries} more @param {import("../core/http.js").Meta} meta */
  function take(more, meta) {
    const {own, proxies} = Object.assign(entries, more);
    if (!own || !proxies) return;
    rows = with_sidecars(own, proxies).map(row_of);
    notice.update(meta);
    draw_kind(own);
    draw_details(rows.find(is_selected)?.instance);
    draw();
  }
  const on_error = () => rows || redraw(instances, note("Could not be loaded."));
  const tail = part(name) + (id && !peer ? "?merge-central-config" : "");
  frame.watch(of_peer(`health/service/${tail}`, peer), (body, meta) => take({own: body || []}, meta), {on_error});
  if (!peer) frame.watch(`health/connect/${tail}`, (body, meta) => take({proxies: body || []}, meta), {on_error});
  frame.on_outdated(draw);
  get("agent/self", {dc: ""}).then(
    self => redraw(commands, lookup_commands(name, peer, self?.DebugConfig)),
    () => {},
  );
  return {
    element: h(
      "section",
      {},
      h("div", {class: "head"}, heading, related),
      about,
      notice.element,
      !id && h("div", {class: "head"}, h("h3", {}, "Instances"), health, sort),
      instances,
      gateway,
      diagnoses,
      tables,
      h("h3", {}, "Look it up"),
      commands,
    ),
    redraw: draw,
    search: "Filter by ID, node, address or tag",
    filter: text => {
      wanted = text.trim().toLowerCase();
      draw();
    },
  };
}
