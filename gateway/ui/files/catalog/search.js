// Services, instances, nodes and keys, by a part of their name, ID or address.
import {get, part, read} from "../core/api.js";
import {h, link, note, quiet, redraw, user_text} from "../core/dom.js";
import {List} from "../core/list.js";
import {decoded} from "../core/names.js";
import {place} from "../core/route.js";
import {is_listed} from "../core/shapes.js";
import {after_typing, instance_filter} from "./instance_search.js";

/** @typedef {{key: string, kind: string, name: string, detail?: string}} Row `key` is its link. */

const keys_max = 50000;
const services_max = 20; // whose instances are listed

/** @param {string} text @param {() => boolean} is_wanted Whether the user still searches for it. */
async function find_instances(text, is_wanted) {
  const filter = instance_filter(text);
  const names = Object.keys((await get(`catalog/services?${filter}`)) || {});
  /** @type {{row: Row, service: string, owner?: Row}[]} `owner` is the instance that a proxy names. */
  const rows = [];
  for (const name of names.slice(0, services_max)) {
    if (!is_wanted()) break;
    for (const one of (await get(`catalog/service/${part(name)}?${filter}`)) || []) {
      const address = `${one.ServiceAddress || one.Address}${one.ServicePort ? `:${one.ServicePort}` : ""}`;
      const key = place("service", name, {node: one.Node, instance: one.ServiceID});
      const row = {key, kind: "Instance", name: one.ServiceID, detail: `of ${name} on ${one.Node}, ${address}`};
      const {DestinationServiceName: service, DestinationServiceID: id} = one.ServiceProxy || {};
      const owner = id && {
        key: place("service", service, {node: one.Node, instance: id}),
        kind: "Instance",
        name: id,
        detail: `of ${service} on ${one.Node}, with its sidecar at ${address}`,
      };
      rows.push({row, service: name, owner});
    }
  }
  return {text, rows, others: names.slice(services_max)};
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  let wanted = "";
  /** @type {{services?: string[], nodes?: import("../core/shapes.js").NodeRow[], keys?: string[]}} */
  const all = {};
  /** @type {Awaited<ReturnType<typeof find_instances>>} */
  let instances = {text: "", rows: [], others: []};
  const heading = h("h2", {}, "Search");
  const limits = h("div");
  /** @type {List<Row>} */
  const list = new List({
    label: "Results",
    kind: "plain",
    place: row => row.key,
    draw: row => [
      h("span", {class: "kind quiet"}, row.kind),
      h("span", {class: "what"}, link(row.key, user_text(row.name)), " ", quiet(user_text(row.detail))),
    ],
  });

  function results() {
    const text = wanted.toLowerCase();
    const found = instances.text === wanted ? instances : {rows: [], others: []};
    const others = new Set(found.others);
    const listed = new Set(all.services);
    const by_link = new Map(found.rows.map(({row}) => [row.key, row]));
    for (const {row, service, owner} of found.rows) {
      if (!owner || listed.has(service)) continue;
      by_link.delete(row.key);
      if (!by_link.has(owner.key)) by_link.set(owner.key, owner);
    }
    /** @param {string} name */
    const matches = name => name.toLowerCase().includes(text);
    return [
      ...(all.services || [])
        .filter(name => matches(name) || others.has(name))
        .map(name => ({
          key: place("service", name),
          kind: "Service",
          name,
          detail: matches(name) ? "" : "has a matching instance",
        })),
      ...(all.nodes || [])
        .filter(row => row.words.includes(text))
        .map(row => ({key: place("node", row.name), kind: "Node", name: row.name, detail: row.address})),
      ...by_link.values(),
      ...(all.keys || []).filter(matches).map(name => ({key: place("keys", name), kind: "Key", name})),
    ];
  }

  function show() {
    const rows = wanted ? results() : [];
    const is_complete = all.services && all.nodes && all.keys && instances.text === wanted;
    heading.textContent = wanted && is_complete ? `Search: ${rows.length}` : "Search";
    const none = frame.errors.length ? "The search is incomplete." : is_complete ? "Nothing matches." : "Searching…";
    list.show(rows, wanted ? none : "Find services, instances, nodes and keys by a part of their name, ID or address.");
    redraw(limits, all.keys?.length === keys_max && note(`Only the first ${keys_max} keys are searched.`));
  }

  const search_instances = after_typing(frame, async () => {
    const text = wanted;
    try {
      const found = text ? await find_instances(text, () => text === wanted && !frame.closed) : instances;
      if (text === wanted) instances = found;
      frame.report("instances", {});
    } catch (error) {
      frame.report("instances", {error});
    }
    show();
  });

  /** @param {Partial<typeof all>} more */
  const take = more => {
    Object.assign(all, more);
    show();
  };
  /** @param {import("../core/shapes.js").ServiceRow[]} rows */
  const take_services = rows =>
    take({
      services: rows
        .filter(is_listed)
        .map(row => row.name)
        .sort(),
    });
  frame.watch("internal/ui/services?failing&changed", take_services, {shape: "services", on_error: show});
  frame.watch("internal/ui/nodes?summary", nodes => take({nodes}), {shape: "nodes", on_error: show});
  read(`kv/?keys&url-encoded&limit=${keys_max}`).then(
    result => {
      frame.report("keys", {meta: result});
      take({keys: (result.body || []).map(decoded)});
    },
    error => {
      // A token that may not list keys can still search the catalog.
      frame.report(
        "keys",
        error.status === 403 ? {meta: {filtered: true, stale: false, index: 0, peer_age: null}} : {error},
      );
      take({keys: []});
    },
  );
  return {
    element: h("section", {}, heading, limits, list.whole),
    list,
    filter: text => {
      wanted = text.trim();
      search_instances();
      show();
    },
  };
}
