// The table cells of a group of changes, and the rows of its single changes.
import {h, link, plural, quiet, status, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {duration, exactly_at} from "../core/times.js";
import {kv_details} from "./causes.js";
import {is_exclusion, severity_of, summary_of} from "./groups.js";

/** @typedef {import("./groups.js").Change} Change */
/** @typedef {import("./groups.js").Group} Group */
/** @typedef {import("../core/dom.js").Child} Child */

const kv_events = new Map([
  ["write", "written"],
  ["apply", "applied"],
  ["rollback", "rolled back"],
  ["expiry", "expired"],
  ["session", "deleted with a session"],
  ["replication", "replicated"],
  ["tracked", "now tracked"],
  ["untracked", "no longer tracked"],
  ["purged", "history purged"],
  ["accepted", "changes accepted"],
  ["reverted", "replicated again"],
]);

/** @param {Change} change */
function word_of({Kind: kind, Was: was, Now: now}) {
  if (kind === "leader") return "elected";
  if (kind === "maintenance") return now === "on" ? "in maintenance" : "maintenance ended";
  if (kind === "member" && now === "alive") return was ? "recovered" : "joined";
  return (kind === "kv" && kv_events.get(now)) || now;
}

/** @param {Change} change @param {number} [count] */
const state_of = (change, count) =>
  status(severity_of(change) || "neutral", count ? `${count} ${word_of(change)}` : word_of(change));

/** @param {Change[]} changes @param {(change: Change) => string} name */
const names_of = (changes, name) => [...new Set(changes.map(name))].filter(Boolean);

/** The name and link of what has changed, and what else identifies it.
 *  @param {Group} group @param {number} count Of instances, nodes or sessions. @returns {[string, string, string?]} */
function subject_of({main}, count) {
  const [{Kind: kind, Node: node, Name: name, service}] = main;
  const of_node = place("node", node);
  if (kind === "kv")
    return [name ? `${name.endsWith("/") ? "Folder" : "Key"} ${name}` : "KV store", place("history", name)];
  if (kind === "peering") return [`Peering with ${name}`, place("datacenters")];
  if (kind === "leader") return [`Leader ${node}`, place("servers")];
  if (kind === "server") return [`Server ${node}`, place("servers")];
  if (kind === "session") return [count > 1 ? `${count} sessions` : `Session ${name}`.trim(), of_node, `on ${node}`];
  if (kind === "member" && count > 1) {
    const nodes = names_of(main, each => each.Node).sort();
    return [`${count} nodes`, place("nodes"), nodes.slice(0, 3).join(", ") + (count > 3 ? ", …" : "")];
  }
  if (is_exclusion(main[0])) return [`Node ${node}`, of_node, plural(count, "instance")];
  if (!service) return [`Node ${node}`, of_node, kind === "check" ? names_of(main, each => each.Name).join(", ") : ""];
  const where = count > 1 ? `${count} instances` : `on ${node}`;
  const is_sidecar = main.every(each => each.ServiceName !== service);
  const part = kind === "tag" ? `tag ${name}` : is_sidecar && (count > 1 ? "sidecars" : "sidecar");
  return [service, place("service", service), [where, part].filter(Boolean).join(" · ")];
}

/** @param {Group} group */
function extent_of({changes, main}) {
  const consequences = changes.filter(each => each.Kind !== main[0].Kind);
  const services = names_of(consequences, each => each.service);
  if (services.length > 0)
    return `affects ${services.length > 2 ? `${services.length} services` : services.join(", ")}`;
  const ms = changes[0].ms - changes[changes.length - 1].ms;
  return changes.length > 1 && `${changes.length} changes${ms >= 1000 ? ` in ${duration(ms)}` : ""}`;
}

/** The subject, the new state, and the cause with the author. @param {Group} group */
export function cells_of(group) {
  const {outcomes, causes, has_ended} = summary_of(group);
  const count = outcomes.flat().length;
  const [name, href, more] = subject_of(group, count);
  const {Kind: kind, Text: text} = group.main[0];
  const author = kind === "kv" && kv_details(text).author;
  const others = causes.length > 1 && `and ${plural(causes.length - 1, "other cause")}`;
  const extent = extent_of(group);
  return [
    h("td", {class: "subject"}, link(href, user_text(name)), more && [" ", quiet(user_text(more))]),
    h(
      "td",
      {class: "state"},
      outcomes.map(each => [state_of(each[0], outcomes.length > 1 ? each.length : 0), " "]),
    ),
    h(
      "td",
      {class: "cause"},
      causes[0] && h("span", {}, has_ended && quiet("was "), user_text(causes[0]), others && [" ", quiet(others)]),
      author && h("span", {class: "aside"}, quiet("by "), user_text(author)),
      extent && user_text(extent, {class: "aside quiet"}),
    ),
  ];
}

/** @param {Change} change */
function source_of({Kind: kind, Node: node, ServiceID: id, Name: name, SessionID: session}) {
  if (!node) return user_text(name);
  const what = kind === "member" ? "" : kind === "session" ? `Session ${name} ${session}` : name;
  return [id && [user_text(id), " on "], link(place("node", node), user_text(node)), " ", quiet(user_text(what))];
}

/** One change, with its raw output. @param {Change} change */
export const detail_row = change =>
  h(
    "tr",
    {class: "detail"},
    h("td", {class: "time"}, h("time", {datetime: change.Time}, exactly_at(change.ms))),
    h("td", {class: "subject"}, source_of(change)),
    h("td", {class: "state"}, change.Was && quiet(user_text(change.Was), " → "), state_of(change)),
    h("td", {class: "cause"}, change.Text ? h("samp", {}, user_text(change.Text.trim())) : quiet("No output")),
  );

/** The URL parameters of a time range; `to` is exclusive. @param {number} from @param {number} to */
export function range_query(from, to) {
  /** @param {number} seconds */
  const text = seconds => new Date(seconds * 1000).toISOString().replace(".000", "");
  return {from: text(Math.floor(from / 1000)), to: text(Math.ceil(to / 1000))};
}
