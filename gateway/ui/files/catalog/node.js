// One node: its checks, instances and sessions.
import {action} from "../core/actions.js";
import {get, message_of, part, write} from "../core/api.js";
import {confirm, notify, prompt} from "../core/dialogs.js";
import {card, h, link, note, quiet, redraw, status, table, tag, user_text} from "../core/dom.js";
import {is_down, is_exclusion, worst} from "../core/health.js";
import {decoded} from "../core/names.js";
import {datacenter, here, place} from "../core/route.js";
import {force_leave_action, round_trip_ms} from "../cluster/gossip.js";
import {failed_during_outage} from "../cluster/roster.js";
import {read_versions, version_text} from "../cluster/versions.js";
import {check_list, since_text} from "./checks.js";
import {order} from "./filters.js";
import {with_sidecars} from "./sidecars.js";

/**
 * @typedef {{Node: string, Address: string, Meta: object, Services: any[],
 *   Checks: import("../core/health.js").Check[]}} Info
 */

const sessions_asked_max = 50; // for the keys that they hold
const keys_shown_max = 5;

/** @param {Info} node */
const has_agent = node => node.Checks.some(check => check.CheckID === "serfHealth");

/** @param {Info} node */
function instances_of(node) {
  const entries = node.Services.map(one => ({
    Node: node,
    Service: one,
    Checks: node.Checks.filter(check => !check.ServiceID || check.ServiceID === one.ID),
  }));
  return with_sidecars(entries, entries);
}

/** @param {Info} node */
function instance_table(node) {
  const cells = instances_of(node)
    .map(one => ({...one, name: one.Service.Service, status: worst(one.Checks)}))
    .sort(order(""))
    .map(({Service: one, sidecars, name, status: state}) => [
      link(place("service", name), user_text(name)),
      link(place("service", name, {node: node.Node, instance: one.ID}), user_text(one.ID)),
      [one.Port || "-", sidecars.map(each => quiet(`, sidecar ${each.Service.Port || ""}`))],
      status(state, is_down(node.Checks) ? "down with its node" : state),
    ]);
  return [
    h("h3", {}, `Instances: ${cells.length}`),
    table(["Service", "ID", "Port", "Health"], cells, "None are visible."),
  ];
}

/** @param {string[] | string | undefined} keys A text says why they are unknown. */
function held_keys(keys) {
  if (typeof keys === "string") return keys;
  if (!keys?.length) return keys ? "-" : "";
  const links = keys
    .slice(0, keys_shown_max)
    .map((key, i) => [i > 0 && ", ", link(place("keys", key), user_text(key))]);
  return [links, keys.length > keys_shown_max && ` and ${keys.length - keys_shown_max} more`];
}

/** @param {any} session */
function destroy_action({ID: id, Name: name, Node: node, Behavior: behavior}) {
  const {dc} = here;
  async function destroy() {
    const effect = behavior === "delete" ? "The keys that it holds will be deleted." : "Its locks will be released.";
    const text = ["Destroy session ", name && [user_text(name), " "], `${id} in ${datacenter()}? ${effect}`];
    if (!(await confirm("Destroy session", text, {action: "Destroy", danger: true}))) return;
    await write("PUT", `session/destroy/${part(id)}`, undefined, {dc});
    notify("Session destroyed");
  }
  return action("Destroy", destroy, {needs: {resource: "session", segment: node}, class: "danger"});
}

/** @param {any[]} sessions @param {Map<string, string[] | string>} held */
function session_table(sessions, held) {
  const cells = sessions.map(one => [
    user_text(one.Name || "-"),
    one.ID,
    held_keys(held.get(one.ID)),
    one.TTL || "-",
    one.Behavior,
    destroy_action(one),
  ]);
  return table(["Name", "ID", "Locks", "TTL", "Behavior", "Actions"], cells, "None are visible.");
}

/** @param {string} name A node without an agent, which would register it again. */
function deregister_action(name) {
  const {dc} = here;
  async function deregister() {
    const text = ["Deregister ", user_text(name), ` in ${datacenter()}, with all its instances, checks and sessions?`];
    if (!(await confirm("Deregister node", text, {action: "Deregister", danger: true}))) return;
    await write("PUT", "catalog/deregister", {Datacenter: datacenter(), Node: name}, {dc});
    notify("Deregistered");
  }
  return action("Deregister node", deregister, {needs: {resource: "node", segment: name}, class: "danger"});
}

/** @param {Info} node */
function actions(node) {
  const {Node: name, Checks: checks} = node;
  if (!has_agent(node)) return deregister_action(name);
  if (is_down(checks) || failed_during_outage().includes(name)) return force_leave_action(name);
  const {dc} = here;
  const in_maintenance = checks.some(check => check.CheckID === "_node_maintenance");
  async function set_maintenance() {
    const text = [
      "All instances on ",
      user_text(name),
      " will be left out of DNS and of queries for healthy instances.",
    ];
    const reason = in_maintenance ? "" : await prompt("Start maintenance", {action: "Start", label: "Reason", text});
    if (reason === null) return;
    await write(
      "PUT",
      `agent/maintenance?enable=${!in_maintenance}&reason=${part(reason)}&node=${part(name)}`,
      undefined,
      {dc},
    );
    notify(in_maintenance ? "Maintenance ended" : "Maintenance started");
  }
  return action(in_maintenance ? "End maintenance" : "Start maintenance", set_maintenance, {
    needs: {resource: "node", segment: name},
  });
}

/** Coordinates of different datacenters cannot be compared. @param {string} name */
async function distance_text(name) {
  if (here.dc) return "";
  const [self, found] = await Promise.all([get("agent/self"), get(`coordinate/node/${part(name)}`)]);
  if (!self?.Coord || !found?.[0] || self.Config.NodeName === name) return "";
  return `, ${round_trip_ms(self.Coord, found[0].Coord).toFixed(1)} ms from this agent`;
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  const {name} = here;
  /** @type {Info | null} */
  let node = null;
  /** @type {any[] | null} */
  let sessions = null;
  /** @type {Map<string, string[] | string>} */
  const held = new Map();
  let distance = "";
  let version = "";
  let has_failed = false;
  const head = h("div", {class: "head"}, h("h2", {}, user_text(name)));
  const body = h("div", {}, note("Loading…"));

  function draw() {
    if (!node) return;
    const own = node.Checks.filter(check => !check.ServiceID);
    const exclusion = !is_down(own) && node.Checks.find(is_exclusion);
    if (exclusion) own.push(exclusion);
    const problem = has_failed ? "failed" : exclusion && "unresponsive";
    const state = problem
      ? status("critical", problem)
      : [status(worst(own)), " ", quiet(since_text(frame.timeline.of_member(name)))];
    const labels = Object.entries(node.Meta || {}).filter(([, value]) => value);
    redraw(head, h("h2", {}, user_text(name), " ", state), actions(node));
    redraw(
      body,
      h(
        "p",
        {},
        user_text(node.Address),
        has_agent(node) ? version : ", external (no agent)",
        distance,
        " ",
        labels.map(each => tag(each.join("="))),
      ),
      has_failed &&
        h(
          "p",
          {class: "callout"},
          "Gossip reports this server as failed. Without a leader, its checks are not updated.",
        ),
      check_list(own, frame.timeline),
      instance_table(node),
      sessions && [h("h3", {}, `Sessions: ${sessions.length}`), session_table(sessions, held)],
    );
  }

  /** @param {Info | null} info */
  function take_node(info) {
    node = info && {...info, Services: info.Services || [], Checks: info.Checks || []};
    if (node) return draw();
    redraw(head, h("h2", {}, user_text(name)));
    redraw(body, note("This node is not in the catalog, or not visible with your permissions."));
  }

  /** @param {any[] | null} all */
  async function take_sessions(all) {
    const current = (sessions = all || []);
    draw();
    for (const {ID: id} of current.slice(0, sessions_asked_max)) {
      if (frame.closed || sessions !== current) return;
      await get(`kv/?keys&url-encoded&session=${part(id)}`).then(
        keys => held.set(id, (keys || []).map(decoded)),
        error => held.set(id, `Unknown: ${message_of(error)}`),
      );
      draw();
    }
  }

  frame.watch(`internal/ui/node/${part(name)}`, take_node, {
    on_error: () => node || redraw(body, note("Could not be loaded.")),
  });
  frame.watch(`session/node/${part(name)}`, take_sessions);
  frame.on_status(() => {
    if (has_failed === failed_during_outage().includes(name)) return;
    has_failed = !has_failed;
    draw();
  });
  read_versions(`Name == ${JSON.stringify(name)}`).then(versions => {
    version = `, ${version_text(versions.get(name))}`;
    draw();
  });
  distance_text(name)
    .catch(() => "")
    .then(text => {
      distance = text;
      draw();
    });
  return {element: card(null, head, body), redraw: draw};
}
