// Judges what is known of a datacenter or a peer. Unknown is never reported as fine. Pure.
import {duration} from "../core/times.js";

/** @typedef {"passing" | "warning" | "critical" | "unknown" | "plain"} Tone */
/** @typedef {{label: string, tone: Tone, text: string, details?: string[], caveat?: string}} Fact */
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
/**
 * @typedef {{Kind: string, Source: string, Destination: string, Prefix?: string, State: string, LagSeconds: number,
 *   LastErrorMessage?: string, StopReason?: string}} Replicator
 */
/** @typedef {{Vec: number[], Height: number, Adjustment: number}} Coordinate */
/** @typedef {{Datacenter: string, Coordinates: {Coord: Coordinate}[] | null}} CoordinateMap */

const DAY_MS = 86400e3;
// As in deploy/monitoring/alerts.yml.
const CERTIFICATE_WARNING_MS = 14 * DAY_MS;
const CERTIFICATE_CRITICAL_MS = 2 * DAY_MS;
export const LAG_WARNING_MS = 60e3;

const TONES = ["critical", "warning", "unknown", "passing", "plain"];
/** @param {Tone} tone Lower is worse. */
export const rank_of = tone => TONES.indexOf(tone);
/** @param {{tone: Tone}[]} facts @returns {Tone} */
export const worst_of = facts =>
  /** @type {Tone} */ (TONES.find(tone => facts.some(each => each.tone === tone)) ?? "plain");

/** @param {string} label @param {string} why @returns {Fact} */
export const unknown = (label, why) => ({label, tone: "unknown", text: "unknown", details: [why]});

/** @param {number} ms */
export const short_duration = ms => (ms < 1000 ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : duration(ms));

/** @param {Server} server */
const name_of = server => server.Node || server.Address;

/** @param {string} label @param {string} time @param {number} now @returns {Fact} */
export function expiry(label, time, now) {
  const left = Date.parse(time) - now;
  const tone = left < CERTIFICATE_CRITICAL_MS ? "critical" : left < CERTIFICATE_WARNING_MS ? "warning" : "passing";
  const text = left < 0 ? `expired ${duration(-left)} ago` : `expires in ${duration(left)}`;
  return {label, tone, text: `${text} (${time.slice(0, 10).replaceAll("-", "-\u2060")})`}; // no line break in the date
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

/** @param {Server[]} servers @returns {Fact[]} */
function server_facts(servers) {
  const leader = servers.find(each => each.Leader);
  const lost = servers.filter(each => each.State === "unreachable");
  return [
    {label: "Leader", tone: leader ? "passing" : "critical", text: leader ? name_of(leader) : "none"},
    {
      label: "Servers",
      tone: lost.length === 0 ? "passing" : leader ? "warning" : "critical",
      text: `${servers.length - lost.length} of ${servers.length} respond`,
      details: lost.map(each => `${name_of(each)} does not respond`),
    },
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
  const is_idle = servers.some(each => each.Leader && each.State === "ok" && !each.SnapshotIntervalSeconds);
  if (is_idle) details.push("The leader has no schedule, and only the leader saves");
  const is_overdue = saved ? now - saved > 2 * interval : failed > 0;
  return {
    label,
    details,
    text: saved ? `${duration(now - saved)} ago${is_overdue ? ", overdue" : ""}` : "none yet",
    tone: is_overdue ? "critical" : failed > saved || !saved || is_idle ? "warning" : "passing",
  };
}

/** Times are compared with that datacenter's clock, not the browser's. @param {Status} status @returns {Fact[]} */
export function status_facts(status) {
  const now = Date.parse(status.Now);
  const servers = status.Servers;
  return [
    ...server_facts(servers),
    ca_fact(status, now),
    as_far_as_known(tls_fact(servers, now), servers),
    as_far_as_known(backup_fact(servers, now), servers),
  ];
}

/** @param {Replicator[]} replicators @returns {Fact} */
export function replication_fact(replicators) {
  const label = "Replication";
  if (replicators.length === 0) return {label, tone: "plain", text: "none"};
  const judged = replicators.map(each => {
    const what = `${each.Kind}${each.Prefix ? ` ${each.Prefix}` : ""} from ${each.Source}`;
    const is_broken = each.State === "failing" || each.State === "stopped";
    /** @type {Tone} */
    const tone = is_broken
      ? "critical"
      : each.State !== "ok" || each.LagSeconds * 1000 > LAG_WARNING_MS
        ? "warning"
        : "passing";
    const why = is_broken ? each.StopReason || each.LastErrorMessage : "";
    return {
      tone,
      what,
      text: `${what}: ${each.State}, ${short_duration(each.LagSeconds * 1000)} behind${why ? `: ${why}` : ""}`,
    };
  });
  const lag = 1000 * Math.max(...replicators.map(each => each.LagSeconds));
  const bad = judged.filter(each => each.tone !== "passing");
  const tone = worst_of(judged);
  const text =
    tone === "critical" ? "failing" : lag === 0 && tone === "passing" ? "up to date" : `${short_duration(lag)} behind`;
  return {
    label,
    tone,
    text,
    details: bad.length > 0 ? bad.map(each => each.text) : [judged.map(each => each.what).join(", ")],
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
