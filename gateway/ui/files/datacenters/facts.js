// Describes a datacenter or a peer. The problem list rates each fact. Pure.
import {duration} from "../core/times.js";

/** @typedef {"passing" | "warning" | "critical" | "unknown" | "plain"} Tone */
/** @typedef {{label: string, tone: Tone, text: string, details?: string[], caveat?: string}} Fact */
/** @typedef {import("../catalog/problems.js").ProblemList} ProblemList */
/**
 * @typedef {object} Server
 * @property {string} Node
 * @property {string} Address
 * @property {boolean} Leader
 * @property {boolean} Voter
 * @property {string} State
 * @property {string} [Version]
 * @property {string} [CertificateExpires]
 * @property {number} [SnapshotIntervalSeconds]
 * @property {string} [LastSnapshot]
 * @property {string} [LastSnapshotFailure]
 */
/**
 * @typedef {{Datacenter: string, PrimaryDatacenter: string, Now: string, MeshEnabled: boolean, RootExpires?: string,
 *   SigningExpires?: string, Servers: Server[]}} Status
 */
/** @typedef {{Kind: string, Source: string, Prefix?: string, State: string, LagSeconds: number}} Replicator */
/** @typedef {{Vec: number[], Height: number, Adjustment: number}} Coordinate */
/** @typedef {{Datacenter: string, Coordinates: {Coord: Coordinate}[] | null}} CoordinateMap */

const TONES = ["critical", "warning", "unknown", "passing", "plain"];
/** @param {Tone} tone Lower is worse. */
export const rank_of = tone => TONES.indexOf(tone);
/** @param {{tone: Tone}[]} facts @returns {Tone} */
export const worst_of = facts =>
  /** @type {Tone} */ (TONES.find(tone => facts.some(each => each.tone === tone)) ?? "plain");

/**
 * Gives a fact the severity of the problems that concern it. It passes only if the list is complete.
 * @param {Fact} fact @param {ProblemList | null} list @param {string[]} kinds @param {string} [subject]
 * @returns {Fact}
 */
export function rated(fact, list, kinds, subject) {
  const own = list?.Problems.filter(each => kinds.includes(each.Kind) && (!subject || each.Subject === subject)) ?? [];
  const is_complete = list && !list.Counts.unknown && !list.Omitted;
  const tone = fact.tone === "passing" && !is_complete ? "plain" : fact.tone;
  return {...fact, tone: worst_of([{tone}, ...own.map(each => ({tone: /** @type {Tone} */ (each.Severity)}))])};
}

/** @param {string} label @param {string} why @returns {Fact} */
export const unknown = (label, why) => ({label, tone: "unknown", text: "unknown", details: [why]});

/** @param {number} ms */
export const short_duration = ms => (ms < 1000 ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : duration(ms));

/** @param {Server} server */
const name_of = server => server.Node || server.Address;

/** @param {string} label @param {string} time @param {number} now @returns {Fact} */
export function expiry(label, time, now) {
  const left = Date.parse(time) - now;
  const text = left < 0 ? `expired ${duration(-left)} ago` : `expires in ${duration(left)}`;
  return {label, tone: "passing", text: `${text} (${time.slice(0, 10).replaceAll("-", "-\u2060")})`}; // no line break in the date
}

/**
 * What silent servers might know makes good news uncertain.
 * @param {Fact} fact
 * @param {Server[]} servers
 * @returns {Fact}
 */
function as_far_as_known(fact, servers) {
  const silent = servers.filter(each => each.State !== "ok");
  if (silent.length === 0) return fact;
  return {
    ...fact,
    tone: worst_of([fact, {tone: "unknown"}]),
    details: [...(fact.details ?? []), `No report from ${silent.map(name_of).join(", ")}`],
  };
}

/** @param {Server[]} servers @param {ProblemList} list @returns {Fact[]} */
function server_facts(servers, list) {
  const leader = servers.find(each => each.Leader);
  const lost = servers.filter(each => each.State === "unreachable");
  return [
    {label: "Leader", tone: leader ? "passing" : "critical", text: leader ? name_of(leader) : "none"},
    rated(
      {
        label: "Servers",
        tone: "passing",
        text: `${servers.length - lost.length} of ${servers.length} respond`,
        details: lost.map(each => `${name_of(each)} does not respond`),
      },
      list,
      ["server_unreachable", "server_unhealthy", "redundancy", "slow_disk"],
    ),
  ];
}

/** @param {Status} status @param {number} now @returns {Fact} */
function ca_fact({MeshEnabled, RootExpires, SigningExpires}, now) {
  const label = "Mesh CA";
  if (!MeshEnabled) return {label, tone: "plain", text: "disabled"};
  if (!RootExpires || !SigningExpires) return unknown(label, "It has no valid signing certificate yet");
  const is_intermediate = Date.parse(SigningExpires) < Date.parse(RootExpires);
  return {
    ...expiry(label, is_intermediate ? SigningExpires : RootExpires, now),
    details: is_intermediate ? [`The intermediate; the root ${expiry(label, RootExpires, now).text}`] : [],
  };
}

/** @param {Server[]} servers @param {number} now @returns {Fact} */
function tls_fact(servers, now) {
  const label = "Server TLS";
  const [first] = servers
    .filter(each => each.CertificateExpires)
    .sort((a, b) => Date.parse(a.CertificateExpires ?? "") - Date.parse(b.CertificateExpires ?? ""));
  if (!first?.CertificateExpires) return {label, tone: "plain", text: "no certificates"};
  return {
    ...expiry(label, first.CertificateExpires, now),
    details: servers.length > 1 ? [`First on ${name_of(first)}`] : [],
  };
}

/** @param {Server[]} servers @param {number} now @returns {Fact} */
function backup_fact(servers, now) {
  const label = "Last backup";
  const latest = (/** @type {"LastSnapshot" | "LastSnapshotFailure"} */ key) =>
    Math.max(0, ...servers.map(each => Date.parse(each[key] ?? "") || 0));
  const interval = 1000 * Math.max(0, ...servers.map(each => each.SnapshotIntervalSeconds ?? 0));
  if (interval === 0) return {label, tone: "plain", text: "not scheduled", caveat: "no scheduled backup"};
  const [saved, failed] = [latest("LastSnapshot"), latest("LastSnapshotFailure")];
  const details = [`Scheduled every ${duration(interval)}`];
  if (failed > saved) details.push(`The last attempt failed ${duration(now - failed)} ago`);
  return {label, details, tone: saved ? "passing" : "plain", text: saved ? `${duration(now - saved)} ago` : "none yet"};
}

/**
 * Times are compared with that datacenter's clock, not the browser's.
 * @param {Status} status @param {ProblemList} list @returns {Fact[]}
 */
export function status_facts(status, list) {
  const now = Date.parse(status.Now);
  const servers = status.Servers;
  return [
    ...server_facts(servers, list),
    rated(ca_fact(status, now), list, ["ca_certificate"]),
    rated(as_far_as_known(tls_fact(servers, now), servers), list, ["certificate"]),
    rated(as_far_as_known(backup_fact(servers, now), servers), list, ["backup"]),
  ];
}

/** @param {Replicator[]} replicators @returns {Fact} */
export function replication_fact(replicators) {
  const label = "Replication";
  if (replicators.length === 0) return {label, tone: "plain", text: "none"};
  const names = replicators.map(
    ({Kind, Prefix, Source, State}) =>
      `${Kind}${Prefix ? ` ${Prefix}` : ""} from ${Source}${State === "ok" ? "" : ` (${State})`}`,
  );
  const lag = 1000 * Math.max(...replicators.map(each => each.LagSeconds));
  const is_current = lag === 0 && replicators.every(each => each.State === "ok");
  return {
    label,
    tone: is_current ? "passing" : "plain",
    text: is_current ? "up to date" : `${short_duration(lag)} behind`,
    details: [names.join(", ")],
  };
}

/** As messages/catalog/coordinate_distance.hpp. @param {Coordinate} a @param {Coordinate} b */
function distance_ms(a, b) {
  const raw = Math.hypot(...a.Vec.map((value, i) => value - b.Vec[i])) + a.Height + b.Height;
  const adjusted = raw + a.Adjustment + b.Adjustment;
  return 1000 * (adjusted > 0 ? adjusted : raw);
}

/**
 * The median between the servers of two datacenters.
 * @param {CoordinateMap[]} maps
 * @param {string} from
 * @param {string} to
 * @returns {Fact}
 */
export function round_trip_fact(maps, from, to) {
  const label = "Round trip";
  const of = (/** @type {string} */ name) =>
    maps.filter(each => each.Datacenter === name).flatMap(each => each.Coordinates ?? []);
  const times = of(from)
    .flatMap(a => of(to).map(b => distance_ms(a.Coord, b.Coord)))
    .sort((a, b) => a - b);
  if (times.length === 0) return {label, tone: "plain", text: "unknown"};
  return {label, tone: "plain", text: `about ${short_duration(times[times.length >> 1])} from ${from}`};
}
