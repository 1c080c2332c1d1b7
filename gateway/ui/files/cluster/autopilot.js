// Why autopilot calls a server unhealthy. Follows is_healthy() in actors/cluster/autopilot/autopilot_core.cpp. Pure.

/** @typedef {{LastContact: string, LastTerm: number, LastIndex: number}} Progress */
/** @typedef {{LastContactThreshold: string, MaxTrailingLogs: number}} Limits */

/** @type {Record<string, number>} */
const unit_ms = {ns: 1e-6, µs: 1e-3, ms: 1, s: 1e3, m: 60e3, h: 3600e3};

/** @param {string} duration Such as 1m2.5s. */
const to_ms = duration =>
  [...duration.matchAll(/([\d.]+)([^\d.]+)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * (unit_ms[unit] ?? 0), 0);

/** Otherwise its figures are zeros that mean nothing. @param {Progress} server */
export const has_reported = server => server.LastTerm > 0;

/** @param {Progress} server */
export const last_contact = server => server.LastContact.replace(/(\.\d)\d+/, "$1");

/**
 * Of a server that gossip sees alive.
 * @param {Progress} server @param {Progress} leader @param {Limits | null} limits
 */
export function why_unhealthy(server, leader, limits) {
  if (!has_reported(server)) return "Alive in gossip, but has not reported its Raft state.";
  if (server.LastTerm !== leader.LastTerm)
    return `Has not caught up since the election: its log is in term ${server.LastTerm}, not ${leader.LastTerm}.`;
  if (!limits) return "Autopilot's limits could not be read.";
  if (to_ms(server.LastContact) > to_ms(limits.LastContactThreshold))
    return `Its last contact exceeds autopilot's limit of ${limits.LastContactThreshold}.`;
  if (leader.LastIndex - server.LastIndex > limits.MaxTrailingLogs)
    return `It is behind by more than autopilot's limit of ${limits.MaxTrailingLogs} entries.`;
  return "Its data may be incomplete or differ from the other servers'. See its log.";
}
