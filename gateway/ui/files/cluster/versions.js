// The troupe version of agents. The Version and Build fields have that of the Consul API instead.
import {get, part} from "../core/api.js";
import {here} from "../core/route.js";

/** @param {string | undefined} version */
export const version_text = version => `troupe ${version || "version unknown"}`;

/**
 * By node name. Gossip lacks those of other datacenters and of 0.11.0; for these the servers are queried, which needs
 * operator:read.
 * @param {string} filter Selects the members of interest.
 * @returns {Promise<Map<string, string | undefined>>}
 */
export async function read_versions(filter) {
  /** @type {any[]} */
  const members = here.dc ? [] : await get(`agent/members?filter=${part(filter)}`).catch(() => []);
  const versions = new Map((members || []).map(one => [one.Name, one.Tags.troupe_version]));
  if (versions.size > 0 && [...versions.values()].every(Boolean)) return versions;
  const survey = await get("operator/upgrade/status", {timeout_ms: 5000}).catch(() => null);
  for (const agent of survey?.Agents || []) if (agent.Version) versions.set(agent.Node, agent.Version);
  return versions;
}
