// The federated datacenters. Each is asked by itself, so an unreachable one hides no other.
import {ApiError, get, message_of} from "../core/api.js";
import {local_datacenter} from "../core/config.js";
import {card, h, link, note, redraw, tag, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {problems_path, summary_of} from "../catalog/problems.js";
import {site_card} from "./card.js";
import {rank_of, rated, replication_fact, round_trip_fact, status_facts, unknown, worst_of} from "./facts.js";

/** @typedef {import("./facts.js").Fact} Fact */
/** @typedef {{facts: Fact[], state?: {tone: import("./facts.js").Tone, text: string}, is_primary?: boolean}} Report */

const REFRESH_MS = 3000;
const TIMEOUT_MS = 5000; // a datacenter waits 2 s for a silent server
const REQUESTS_MAX = 3;
const PROBLEMS_SHOWN_MAX = 3;
const SUMMARIES = {
  critical: "Critical",
  warning: "Warning",
  unknown: "Partly unknown",
  passing: "Healthy",
  plain: "Healthy",
};

/** What can be learned without the report. @param {string} dc @param {unknown} refusal @returns {Promise<Report>} */
async function read_leader(dc, refusal) {
  const leader = await get("status/leader", {dc, stale: true, timeout_ms: TIMEOUT_MS});
  const is_denied = refusal instanceof ApiError && refusal.status === 403;
  return {
    facts: [
      {label: "Leader", tone: leader ? "passing" : "critical", text: leader || "none"},
      unknown("Details", is_denied ? `They need operator:read. ${message_of(refusal)}` : message_of(refusal)),
    ],
  };
}

/** @param {string} dc @returns {Promise<Report>} */
async function read_report(dc) {
  /** @type {import("./facts.js").ProblemList} */
  const list = await get(problems_path, {dc, stale: true, timeout_ms: TIMEOUT_MS}).catch(error => {
    // A token may be valid in one datacenter only.
    if (error instanceof ApiError && error.status === 403)
      return {Status: "unknown", Counts: {unknown: 1}, Problems: []};
    throw error;
  });
  const report = await read_details(dc, list);
  report.facts.unshift({
    label: "Problems",
    tone: list.Status === "ok" ? "passing" : list.Status,
    text: summary_of(list) || "none",
    details: list.Problems.slice(0, PROBLEMS_SHOWN_MAX).map(each => `• ${each.Title}: ${each.Impact}`),
  });
  return report;
}

/** @param {string} dc @param {import("./facts.js").ProblemList} list @returns {Promise<Report>} */
async function read_details(dc, list) {
  const options = {dc, stale: true, timeout_ms: TIMEOUT_MS};
  /** @type {import("./facts.js").Status} */
  let status;
  try {
    status = await get("internal/ui/datacenter", options);
  } catch (error) {
    if (error instanceof ApiError && [403, 501].includes(error.status)) return read_leader(dc, error);
    throw error;
  }
  const facts = status_facts(status, list);
  const has_leader = status.Servers.some(each => each.Leader);
  const replication = has_leader
    ? await get("operator/replication", options).then(replication_fact, error =>
        unknown("Replication", message_of(error)),
      )
    : unknown("Replication", "Only a leader replicates");
  facts.splice(2, 0, rated(replication, list, ["replication"]));
  return {
    facts,
    is_primary: status.PrimaryDatacenter === dc,
    state: has_leader ? undefined : {tone: "critical", text: "No leader"},
  };
}

/** @param {import("../core/frame.js").Frame} frame */
export function federation_section(frame) {
  let names = [local_datacenter];
  /** @type {import("./facts.js").CoordinateMap[]} */
  let coordinates = [];
  /** @type {Map<string, Report>} */
  const reports = new Map();
  /** @type {Map<string, number>} When each was last asked. */
  const asked = new Map();
  /** @type {Set<string>} */
  const pending = new Set();
  const cards = h("ul", {class: "sites"});

  function draw() {
    const sites = names.map(name => {
      const {facts, state, is_primary} = reports.get(name) ?? {facts: [], state: {tone: "unknown", text: "Loading…"}};
      const tone = worst_of(facts);
      const is_other = name !== local_datacenter;
      const title = [
        link(place("now", "", {dc: name}), user_text(name)),
        " ",
        !is_other && tag("this agent"),
        is_primary && names.length > 1 && tag("primary"),
      ];
      const distance = is_other && facts.length > 1 ? [round_trip_fact(coordinates, local_datacenter, name)] : [];
      const caveats = tone === "passing" ? facts.flatMap(each => each.caveat ?? []) : [];
      const text = [SUMMARIES[tone], ...caveats].join(", ");
      return {title, facts: [...facts, ...distance], state: state ?? {tone, text}};
    });
    // Only problems move a card forward; the others keep their order while they load.
    const rank = (/** @type {typeof sites[0]} */ site) => Math.min(rank_of(site.state.tone), rank_of("unknown"));
    redraw(
      cards,
      sites.sort((a, b) => rank(a) - rank(b)).map(site => site_card(site.title, site.state, site.facts)),
    );
  }

  /** @param {string} name */
  const is_unreachable = name => reports.get(name)?.state?.text === "Unreachable";

  // Those that were unreachable share one connection, because each may hold it until the timeout.
  function ask_due() {
    const due = names.filter(name => Date.now() - (asked.get(name) ?? 0) >= REFRESH_MS);
    for (const name of due.sort((a, b) => (asked.get(a) ?? 0) - (asked.get(b) ?? 0))) {
      if (frame.closed || pending.size >= REQUESTS_MAX) return;
      if (!pending.has(name) && !(is_unreachable(name) && [...pending].some(is_unreachable))) ask(name);
    }
  }

  /** @param {string} name */
  async function ask(name) {
    pending.add(name);
    reports.set(
      name,
      await read_report(name).catch(error => ({
        state: {tone: "critical", text: "Unreachable"},
        facts: [unknown("Details", message_of(error))],
      })),
    );
    asked.set(name, Date.now());
    pending.delete(name);
    draw();
    if (!document.hidden) ask_due();
  }

  frame.poll(async () => {
    const own = {dc: "", stale: true, timeout_ms: TIMEOUT_MS};
    // One that has failed for good leaves the list of the federation, but should not just vanish from the page.
    const known = new Set([...names, ...(await get("catalog/datacenters", own))]);
    names = [local_datacenter, ...[...known].filter(name => name !== local_datacenter).sort()];
    ask_due();
    coordinates = names.length > 1 ? await get("coordinate/datacenters", own).catch(() => []) : [];
    draw();
  }, REFRESH_MS);
  frame.poll(ask_due, 500);
  draw();
  return card(
    "Datacenters",
    cards,
    note("Backups by ", h("code", {}, "troupe snapshot save"), " or a snapshot agent are not known here."),
  );
}
