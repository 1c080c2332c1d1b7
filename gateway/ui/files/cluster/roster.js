// Who the servers of the selected datacenter are and how they are, also without a leader.
import {get, message_of, read} from "../core/api.js";
import {status} from "../core/dom.js";
import {by_text} from "../core/health.js";
import {cluster, cluster_status} from "../core/live.js";
import {datacenter, here} from "../core/route.js";
import {why_unhealthy} from "./autopilot.js";

/** @type {Record<number, string>} */
export const member_states = {1: "alive", 2: "leaving", 3: "left", 4: "failed"};

/**
 * @typedef {object} Server
 * @property {string} id
 * @property {string} name
 * @property {string} address
 * @property {string} role leader, voter or non-voter; empty if the Raft configuration could not be read.
 * @property {string} state A member state, "unhealthy" or "unknown".
 * @property {string} [reason] Why it is unhealthy.
 * @property {any} [autopilot]
 */
/** @typedef {{servers: Server[], tolerance: number | null, error: string}} Roster */

/** Gossip's view of the servers: the LAN pool for the agent's datacenter, the WAN pool for another. */
async function gossip_servers() {
  const dc = datacenter();
  const suffix = here.dc ? `.${dc}` : "";
  /** @type {any[]} */
  const members = await get(`agent/members${suffix && "?wan=1"}`, {dc: "", timeout_ms: 5000}).catch(() => []);
  return (members || [])
    .filter(one => one.Tags.role === "consul" && one.Tags.dc === dc)
    .map(one => ({
      id: one.Tags.id,
      name: suffix && one.Name.endsWith(suffix) ? one.Name.slice(0, -suffix.length) : one.Name,
      address: `${one.Addr.includes(":") ? `[${one.Addr}]` : one.Addr}:${one.Tags.port}`,
      role: "",
      state: member_states[one.Status] || "unknown",
    }));
}

/** @returns {Promise<Roster | null>} */
async function from_autopilot() {
  const state = await get("operator/autopilot/state", {timeout_ms: 5000}).catch(() => null);
  if (!state?.Leader) return null;
  const is_unhealthy = (/** @type {any} */ one) => !one.Healthy && one.NodeStatus === "alive";
  const limits = Object.values(state.Servers).some(is_unhealthy)
    ? await get("operator/autopilot/configuration", {timeout_ms: 5000}).catch(() => null)
    : null;
  const servers = Object.values(state.Servers).map(one => ({
    id: one.ID,
    name: one.Name,
    address: one.Address,
    role: one.Status,
    state: one.Healthy ? "alive" : is_unhealthy(one) ? "unhealthy" : one.NodeStatus,
    reason: is_unhealthy(one) ? why_unhealthy(one, state.Servers[state.Leader] ?? one, limits) : "",
    autopilot: one,
  }));
  return {servers, tolerance: state.FailureTolerance, error: ""};
}

/** @returns {Promise<Roster>} */
async function from_raft_and_gossip() {
  const leader = cluster_status()?.leader;
  const [members, raft] = await Promise.all([
    gossip_servers(),
    read("operator/raft/configuration", {stale: true, timeout_ms: 3000}).catch(error => ({error})),
  ]);
  if ("error" in raft) {
    const servers = members
      .filter(one => one.state !== "left")
      .map(one => ({...one, role: one.address === leader ? "leader" : ""}));
    return {servers, tolerance: null, error: message_of(raft.error)};
  }
  /** @type {any[]} */
  const peers = raft.body?.Servers || [];
  const servers = peers.map(peer => {
    const member = members.find(one => one.id === peer.ID);
    return {
      id: peer.ID,
      name: member?.name || (peer.Node === "(unknown)" ? peer.Address : peer.Node),
      address: peer.Address,
      role: peer.Address === leader ? "leader" : peer.Voter ? "voter" : "non-voter",
      state: member?.state || "unknown",
    };
  });
  // Before the first election, the servers know each other only by gossip.
  return {servers: servers.length ? servers : members, tolerance: null, error: ""};
}

/** Failed servers come first. @returns {Promise<Roster>} */
async function read_roster() {
  const roster = (cluster_status()?.leader && (await from_autopilot())) || (await from_raft_and_gossip());
  roster.servers.sort((a, b) => Number(a.state === "alive") - Number(b.state === "alive") || by_text(a.name, b.name));
  return roster;
}

/** @param {Roster | null} roster @returns {string[]} */
export const failed_servers = roster =>
  (roster?.servers || []).filter(one => one.state === "failed" || one.state === "left").map(one => one.name);

/** @param {Server} server */
export function server_status({state, autopilot}) {
  if (state === "alive") return status("passing", autopilot ? "healthy" : state);
  return status(state === "unknown" ? "unknown" : "critical", state);
}

// -- The latest roster, for the header and the views --

/** @type {{dc: string, leader: string | undefined, roster: Roster} | null} */
let latest = null;
let is_reading = false;

/** Null while it is unknown, and once the leader or the selected datacenter has changed since it was read. */
export const roster = () =>
  latest?.dc === here.dc && latest.leader === cluster_status()?.leader ? latest.roster : null;

export async function refresh_roster() {
  if (is_reading || !cluster_status()) return;
  is_reading = true;
  latest = {dc: here.dc, leader: cluster_status()?.leader, roster: await read_roster()};
  is_reading = false;
  cluster.dispatchEvent(new Event("status"));
}

/** Without a leader nobody updates the catalog, which then shows these servers as passing. */
export const failed_during_outage = () => (cluster_status()?.leader ? [] : failed_servers(roster()));
