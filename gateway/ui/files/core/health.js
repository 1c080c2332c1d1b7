// Health states and their order. The worker uses this too.

/** @typedef {{Node: string, CheckID: string, Name: string, Status: string, Notes: string, Output: string,
 *   ServiceID: string, ServiceName: string, Type: string, of_sidecar?: boolean}} Check */

/** @type {Record<string, number>} */
export const rank = {critical: 0, warning: 1, maintenance: 2, unknown: 3, passing: 4};

/** @param {{Status: string}[]} checks */
export const worst = checks =>
  checks.reduce((found, check) => (rank[check.Status] < rank[found] ? check.Status : found), "passing");

/** @param {Check[]} checks Whether gossip has declared their node failed. */
export const is_down = checks => checks.some(check => check.CheckID === "serfHealth" && check.Status === "critical");

/** @param {Check} check */
export const is_maintenance = ({CheckID: id}) => id === "_node_maintenance" || id.startsWith("_service_maintenance:");

/** @param {Check} check Whether it excludes an instance of an unresponsive node. */
export const is_exclusion = check => check.Type === "exclusion";

/** Not localeCompare(), which takes a browser long to initialize. @param {string} a @param {string} b */
export const by_text = (a, b) => (a < b ? -1 : a > b ? 1 : 0);
