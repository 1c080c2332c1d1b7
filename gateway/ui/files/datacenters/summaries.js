// The problems of each datacenter in a few words, for the header and the overview.
import {get} from "../core/api.js";
import {datacenter} from "../core/route.js";
import {problems_path, summary_of} from "../catalog/problems.js";

/** @typedef {{tone: string, text: string}} Summary Its text is empty while unknown. */

/** @type {Summary} */
export const unknown_summary = {tone: "unknown", text: ""};

/** @type {Map<string, Summary>} The selected datacenter's is not read: it has a live query. */
export const summaries = new Map();

/** @param {import("../catalog/problems.js").ProblemList} list @returns {Summary} */
export const summarize = list => ({
  tone: list.Status === "ok" ? "passing" : list.Status,
  text: summary_of(list) || "no problems",
});

/** @param {string} dc @returns {Promise<Summary>} */
const read_summary = dc =>
  get(problems_path, {dc, stale: true, timeout_ms: 5000})
    .then(summarize)
    .catch(error => (error.status === 403 ? unknown_summary : {tone: "critical", text: "unreachable"}));

let is_reading = false;

/** One at a time: those that are unreachable must not use up the browser's connections. @param {() => void} changed */
export async function refresh_summaries(changed) {
  const names = await get("catalog/datacenters", {dc: ""}).catch(() => null);
  for (const name of names || []) if (!summaries.has(name)) summaries.set(name, unknown_summary);
  changed();
  if (is_reading) return;
  is_reading = true;
  for (const name of summaries.keys()) {
    summaries.set(name, name === datacenter() ? unknown_summary : await read_summary(name));
    changed();
  }
  is_reading = false;
}
