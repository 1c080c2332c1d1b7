// One instance: its registration, all its checks, and the actions on it.
import {fill, h, link, note, quiet, redraw, status, user_text} from "../core/dom.js";
import {address_of, health_of, zone_of} from "../core/instances.js";
import {place} from "../core/route.js";
import {check_list} from "./checks.js";
import {diagnosis} from "./diagnosis.js";
import {instance_tables} from "./instance.js";
import {instance_actions} from "./instance_actions.js";
import {node_filter} from "./instance_search.js";
import {service_parts, watch_instances} from "./service_parts.js";
import {with_sidecars} from "./sidecars.js";

/** @typedef {import("./sidecars.js").Instance} Instance */

/** Each label leads to the instances that share it. @param {Instance} instance @param {string} peer */
function facts(instance, peer) {
  const {Node: node, Service: service} = instance;
  /** @param {string} kind @param {string[]} values */
  const labels = (kind, values) =>
    values.map(value =>
      h(
        "a",
        {class: "tag", href: place("service", service.Service, {peer, where: `${kind}:${value}`})},
        user_text(value),
      ),
    );
  /** @param {Record<string, string> | null} meta */
  const pairs = meta => Object.entries(meta || {}).flatMap(([key, value]) => (value ? `${key}=${value}` : []));
  const sidecars = instance.sidecars.map(({Service: {Service: name, ID: id}}) =>
    h("div", {}, link(place("service", name, {node: node.Node, instance: id}), user_text(id))),
  );
  const all = Object.entries({
    Node: [peer ? user_text(node.Node) : link(place("node", node.Node), user_text(node.Node))],
    Address: [user_text(address_of(instance))],
    Sidecar: sidecars,
    Zone: labels("zone", [zone_of(instance)].filter(Boolean)),
    Tags: labels("tag", service.Tags || []),
    Metadata: labels("meta", pairs(service.Meta)),
    "Node metadata": labels("node-meta", pairs(node.Meta)),
  });
  return h(
    "dl",
    {class: "instance-facts"},
    all.map(([name, values]) => values.length > 0 && [h("dt", {}, name), h("dd", {}, values)]),
  );
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open_instance(here, frame) {
  const {name} = here;
  const [peer, node, id] = ["peer", "node", "instance"].map(key => here.query.get(key) || "");
  /** @type {Instance | undefined} */
  let instance;
  let absence = "Loading…";
  let diagnosed = "";
  const heading = h("h2", {class: "instance-title"});
  const [body, actions, diagnoses, tables] = [h("div"), h("div"), h("div"), h("div")];
  const parts = service_parts(frame, name, peer);

  function draw() {
    const state = instance && health_of(instance.Checks).status;
    const health = state && (frame.is_outdated ? status("unknown", `was ${state}`) : status(state));
    redraw(heading, user_text(id), " on ", user_text(node), " ", health);
    redraw(actions, instance && !peer && instance_actions(instance));
    redraw(tables, instance && instance_tables(instance));
    const proxies = instance && !peer ? [instance, ...instance.sidecars].filter(each => each.Service.Kind) : [];
    const ids = JSON.stringify(proxies.map(each => each.Service.ID));
    if (ids !== diagnosed) fill(diagnoses, proxies.map(diagnosis));
    diagnosed = ids;
    if (!instance) return redraw(body, note(absence));
    const checks = check_list(instance.Checks, peer ? null : frame.timeline, `${node}/${id}`);
    redraw(body, facts(instance, peer), h("h3", {}, "Checks"), checks.length ? checks : note("It has no checks."));
  }

  /** @type {Parameters<typeof watch_instances>[2]} */
  function take(own, proxies, meta) {
    instance = with_sidecars(own, proxies).find(each => each.Service.ID === id && each.Node.Node === node);
    absence = `This instance is not ${frame.has("filtered") ? "visible with your permissions" : "registered"}.`;
    parts.update(instance?.Service.Kind || "", instance?.Service.Proxy?.DestinationServiceName || "", meta);
    draw();
  }

  const query = node_filter(node) + (peer ? "" : "&merge-central-config");
  watch_instances(frame, {name, peer, query}, take, error => {
    if (error.status === 403) instance = undefined;
    absence = error.status === 403 ? "Permission denied." : "Could not be loaded.";
    draw();
  });
  frame.on_outdated(draw);
  draw();
  const all = link(place("service", name, {peer}), "All instances of ", user_text(name));
  const section = h(
    "section",
    {},
    h("div", {class: "head"}, h("p", {class: "parent"}, all, peer && quiet(" from ", user_text(peer))), parts.related),
    h("div", {class: "head"}, heading, actions),
    [parts.notices, body, parts.gateway, diagnoses, tables],
  );
  return {element: h("div", {}, section, parts.lookup), redraw: draw};
}
