// One service: its instances with their checks, failing ones first.
import {action} from "../core/actions.js";
import {get, part, write} from "../core/api.js";
import {api_root} from "../core/config.js";
import {confirm, copy, notify, prompt} from "../core/dialogs.js";
import {button, h, link, note, quiet, redraw, status, tag, user_text} from "../core/dom.js";
import {is_down, worst} from "../core/health.js";
import {with_query} from "../core/http.js";
import {datacenter, here, place} from "../core/route.js";
import {token} from "../core/session.js";
import {check_list} from "./checks.js";
import {has_health, health_choice, order, sort_choice} from "./filters.js";
import {of_peer, peer_notice} from "./peers.js";

/** @typedef {{Node: any, Service: any, Checks: import("../core/health.js").Check[]}} Instance */

const shown_max = 200;

/** @param {string} text */
const shell_quoted = text => `'${text.replaceAll("'", "'\\''")}'`;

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
  const host = service.Address || node.Address;
  const address = service.Port ? `${host.includes(":") ? `[${host}]` : host}:${service.Port}` : host;
  const labels = [...(service.Tags || []), ...Object.entries(service.Meta || {}).map(each => each.join("="))];
  const words = [node.Node, service.ID, address, ...labels].join("\n").toLowerCase();
  return {instance, name: `${service.ID} ${node.Node}`, status: worst(instance.Checks), address, labels, words};
}

/**
 * @param {ReturnType<typeof row_of>} row
 * @param {import("../core/timeline.js").Timeline | null} timeline Null if imported.
 * @param {boolean} is_open
 */
function instance_details({instance, status: state, address, labels}, timeline, is_open) {
  const [node, id] = [instance.Node.Node, instance.Service.ID];
  return h(
    "details",
    {class: `instance ${state}`, open: is_open || state !== "passing", "data-key": `${node}/${id}`},
    h("summary", {}, status(state), " ", user_text(id), " ", quiet("on ", user_text(node), ", ", user_text(address))),
    h("p", {}, "Node ", timeline ? link(place("node", node), user_text(node)) : user_text(node), " ", labels.map(tag)),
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
  return links.map(([text, href]) => h("a", {href, class: "button"}, text));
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
  let wanted = "";
  const heading = h("h2", {}, user_text(name));
  const instances = h("div", {class: "instances"}, note("Loading…"));
  const commands = h("div", {}, lookup_commands(name, peer, null));
  const notice = peer_notice();
  const health = health_choice(draw);
  const sort = sort_choice(draw);

  function draw() {
    if (!rows) return;
    const kept = rows
      .filter(row => !id || (row.instance.Service.ID === id && row.instance.Node.Node === node))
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

  /** @param {Instance[] | null} body @param {import("../core/http.js").Meta} meta */
  const take = (body, meta) => {
    rows = (body || []).map(row_of);
    notice.update(meta);
    draw();
  };
  const on_error = () => rows || redraw(instances, note("Could not be loaded."));
  frame.watch(of_peer(`health/service/${part(name)}`, peer), take, {on_error});
  frame.on_outdated(draw);
  get("agent/self", {dc: ""}).then(
    self => redraw(commands, lookup_commands(name, peer, self?.DebugConfig)),
    () => {},
  );
  return {
    element: h(
      "section",
      {},
      h("div", {class: "head"}, heading, related_views(name, peer)),
      notice.element,
      h("div", {class: "head"}, h("h3", {}, "Instances"), health, sort),
      instances,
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
