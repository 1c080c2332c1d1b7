// Which entries of the timeline belong in one row, and what they amount to. Pure functions.
import {kv_details, short_cause} from "./causes.js";

/**
 * @typedef {{Index: number, Number: number, Time: string, Kind: string, Node: string, ServiceID: string,
 *   ServiceName: string, CheckID: string, SessionID: string, Name: string, Was: string, Now: string,
 *   Text: string}} Entry Of the API.
 * @typedef {Entry & {key: string, ms: number, service: string}} Change A sidecar's `service` is its destination.
 * @typedef {{key: string, changes: Change[], main: Change[]}} Group Both newest first. `main` is without the
 *   consequences of a node's change. `key` is that of the oldest change, so it stays while the group grows.
 */

const gap_ms_max = 2 * 60000;
const span_ms_max = 30 * 60000; // or a flapping check would be one row forever
const consequence_ms_max = 60000;
// Entries do not name a proxy's destination, so only sidecars with the default name are recognized.
const sidecar_suffix = /(?<=.)-sidecar-proxy$/;

/** @param {Entry} entry @returns {Change} */
export const change_of = entry => ({
  key: `${entry.Index}.${entry.Number}`, // as `?after=` takes it
  ms: Date.parse(entry.Time),
  service: entry.ServiceName.replace(sidecar_suffix, ""),
  ...entry,
});

/** @type {Record<string, string>} */
const severities = {
  critical: "critical",
  failed: "critical",
  failing: "critical",
  diverged: "critical",
  warning: "warning",
  terminated: "warning",
  on: "maintenance",
  passing: "passing",
  alive: "passing",
  active: "passing",
};

const failures = new Set(["critical", "warning"]);
const worst_first = ["critical", "warning", "maintenance", "passing", ""];

/** The class of status() for the new state; empty if that is neither good nor bad. @param {Entry} entry */
export const severity_of = entry => (entry.Kind === "leader" ? "" : severities[entry.Now] || "");

/** @param {Entry} entry */
export const is_failure = entry => failures.has(severity_of(entry));

/** Whether the leader has excluded an instance of an unresponsive node, or ended that. @param {Entry} entry */
export const is_exclusion = entry => entry.Kind === "check" && entry.CheckID.startsWith("_node_unresponsive:");

/** @param {Change} change @param {Change} member A change of the same node's membership. */
function is_consequence(change, member) {
  if (change.Index === member.Index) return true;
  if (Math.abs(change.ms - member.ms) > consequence_ms_max) return false;
  if (member.Now === "alive") return member.Was === "failed" && ["passing", "set", "removed"].includes(change.Now);
  return ["critical", "warning", "unset", "ended", "removed"].includes(change.Now);
}

/** The change of membership that explains a change. @param {Change} change @param {Change[]} members Its node's. */
function explanation_of(change, members) {
  if (!["check", "tag", "session", "maintenance"].includes(change.Kind)) return undefined;
  const before = members.find(each => each.Index <= change.Index);
  // Exclusion is faster than gossip, so it precedes the failure.
  const after = is_exclusion(change) ? members.findLast(each => each.Index > change.Index) : undefined;
  return [before, after].find(each => each && is_consequence(change, each));
}

/** Changes with the same topic are grouped if they are close in time. @param {Change} change */
function topic_of(change) {
  const {Kind: kind, Node: node, Name: name, service} = change;
  if (kind === "leader") return change.key;
  if (kind === "member") return `member/${change.Now}/${change.Was}`;
  if (kind === "peering") return `peering/${name}`;
  if (kind === "kv") return JSON.stringify([name, change.Now, change.Text]);
  if (kind === "tag") return JSON.stringify([service, name]);
  if (is_exclusion(change)) return `exclusion/${node}`;
  return service ? `${kind}/service/${service}` : `${kind}/node/${node}`;
}

/** @param {Change[]} changes Newest first. @returns {Group[]} By their newest main change, newest first. */
export function grouped(changes) {
  const oldest_first = [...changes].reverse();
  /** @type {Map<string, Change[]>} */
  const members = new Map();
  for (const change of changes) {
    if (change.Kind !== "member") continue;
    if (!members.has(change.Node)) members.set(change.Node, []);
    members.get(change.Node)?.push(change);
  }

  /** @type {Map<Change, Change>} */
  const causes = new Map();
  /** @type {Map<Change, Group>} */
  const group_of = new Map();
  /** @type {Map<string, {group: Group, first: number, last: number}>} */
  const latest = new Map();
  for (const change of oldest_first) {
    const cause = members.has(change.Node) && explanation_of(change, members.get(change.Node) ?? []);
    if (cause) {
      causes.set(change, cause);
      continue;
    }
    const topic = topic_of(change);
    let run = latest.get(topic);
    if (!run || change.ms - run.last > gap_ms_max || change.ms - run.first > span_ms_max)
      latest.set(topic, (run = {group: {key: "", changes: [], main: []}, first: change.ms, last: 0}));
    run.last = change.ms;
    group_of.set(change, run.group);
  }

  const groups = [];
  for (const change of changes) {
    const group = /** @type {Group} */ (group_of.get(causes.get(change) ?? change));
    group.key = change.key;
    group.changes.push(change);
    if (!causes.has(change) && group.main.push(change) === 1) groups.push(group);
  }
  return groups;
}

/** @param {Entry} entry */
function explained({Kind: kind, Text: text, Was: was, Now: now}) {
  if (kind === "leader")
    return was === now ? "re-elected after a period without a leader" : was ? `replaces ${was}` : "";
  if (kind !== "kv") return short_cause(text);
  const {keys, message, is_limited} = kv_details(text);
  const what = [keys, message].filter(Boolean).join(": ");
  return is_limited ? `${what} (the next writes are only in the history)` : what;
}

/** @type {WeakMap<Entry, string>} Every update and keystroke needs thousands. */
const known_causes = new WeakMap();

/** @param {Entry} entry */
export function cause_of(entry) {
  if (!known_causes.has(entry)) known_causes.set(entry, explained(entry));
  return known_causes.get(entry) || "";
}

/** @template T @param {T[]} items @param {(item: T) => string} key @returns {T[][]} The largest first. */
function tally(items, key) {
  /** @type {Map<string, T[]>} */
  const found = new Map();
  for (const item of items) {
    const name = key(item);
    if (!found.get(name)?.push(item)) found.set(name, [item]);
  }
  return [...found.values()].sort((a, b) => b.length - a.length);
}

/** @param {Entry} entry */
const rank_of = entry => worst_first.indexOf(severity_of(entry));

/**
 * `outcomes` has one change for each instance, node or session: the worst of its checks' latest changes. They are
 * divided by state, the worst first. `causes` are those of what still fails, or else of what `has_ended`, the most
 * frequent first.
 * @param {Group} group
 */
export function summary_of({main}) {
  const latest = tally(main, each => `${each.Node}/${each.CheckID}/${each.ServiceID}/${each.SessionID}`)
    .map(([newest]) => newest)
    .sort((a, b) => rank_of(a) - rank_of(b));
  /** @param {Change} each */
  const instance_of = each => `${each.Node}/${each.ServiceID.replace(sidecar_suffix, "")}/${each.SessionID}`;
  const worst = tally(latest, instance_of).map(([first]) => first);
  const outcomes = tally(worst, each => each.Now).sort(([a], [b]) => rank_of(a) - rank_of(b));
  const [failing, failed] = [latest.filter(is_failure), main.filter(is_failure)];
  const relevant = [failing, failed].find(each => each.length > 0) ?? latest;
  const causes = tally(relevant.map(cause_of).filter(Boolean), String).map(([cause]) => cause);
  return {outcomes, causes, has_ended: relevant === failed};
}
