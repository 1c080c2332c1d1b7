// The timeline's filters, whose state is the URL.
import {fill, h} from "../core/dom.js";
import {by_text} from "../core/health.js";
import {here, set_query} from "../core/route.js";
import {cause_of} from "./groups.js";

/** @typedef {import("./groups.js").Change} Change */

const options_max = 300; // a longer list takes too long to lay out

const kinds = new Map([
  ["check", "Checks"],
  ["member", "Nodes"],
  ["maintenance", "Maintenance"],
  ["kv", "Keys"],
  ["tag", "Tags"],
  ["session", "Sessions"],
  ["leader", "Leaders"],
  ["server", "Servers"],
  ["peering", "Peerings"],
]);

/** @param {string} name */
const parameter = name => here.query.get(name) || "";

/** The selected time range. A bound that is missing or invalid is NaN. */
export function range() {
  const [from, to] = [Date.parse(parameter("from")), Date.parse(parameter("to"))];
  return from >= to ? {from: NaN, to: NaN} : {from, to};
}

/** @type {WeakMap<Change, string>} */
const texts = new WeakMap();

/** @param {Change} change */
function text_of(change) {
  const {Kind, Node, ServiceName, ServiceID, Name, Now, Text} = change;
  if (!texts.has(change))
    texts.set(change, [Kind, Node, ServiceName, ServiceID, Name, Now, Text, cause_of(change)].join("\n").toLowerCase());
  return texts.get(change) || "";
}

/** @param {Change[]} changes */
export function matching(changes) {
  const [kind, service, node, text] = ["kind", "service", "node", "q"].map(name => parameter(name).toLowerCase());
  const words = text.split(/\s+/).filter(Boolean);
  const {from, to} = range();
  return changes.filter(
    each =>
      !(each.ms < from || each.ms >= to) &&
      (!kind || each.Kind === kind) &&
      (!service || each.service.toLowerCase() === service || each.ServiceName.toLowerCase() === service) &&
      (!node || each.Node.toLowerCase() === node) &&
      words.every(word => text_of(each).includes(word)),
  );
}

/**
 * A select for one parameter.
 * @param {string} name @param {string} label @param {() => void} changed @param {Map<string, string>} [labels]
 */
function choice(name, label, changed, labels) {
  const onchange = () => {
    set_query({[name]: element.value});
    changed();
  };
  const element = h("select", {"aria-label": label, onchange});
  let offered = "";
  /** @param {Iterable<string>} values The most recent first. */
  function offer(values) {
    const all = [...new Set([parameter(name), ...values])].filter(Boolean);
    const listed = labels ? [...new Set([...labels.keys(), ...all])] : all.slice(0, options_max).sort(by_text);
    // New options would move those of an open list.
    if (offered === JSON.stringify(listed) || element === document.activeElement) return;
    offered = JSON.stringify(listed);
    fill(
      element,
      h("option", {value: ""}, `All ${name}s`),
      listed.map(value => h("option", {value}, labels?.get(value) ?? value)),
      all.length > options_max && h("option", {disabled: true}, "Search for others"),
    );
    element.value = parameter(name);
  }
  return {element, offer};
}

/** @param {() => void} changed */
export function filter_controls(changed) {
  const kind = choice("kind", "Kind", changed, kinds);
  const service = choice("service", "Service", changed);
  const node = choice("node", "Node", changed);
  /** @param {Change[]} changes */
  function offer(changes) {
    kind.offer([]);
    service.offer(changes.map(each => each.service));
    node.offer(changes.map(each => each.Node));
  }
  return {elements: [kind.element, service.element, node.element], offer};
}
