// The banners that say what is wrong with what is shown: outages, errors, stale and filtered results.
import {get} from "../core/api.js";
import {button, by_id, link, redraw} from "../core/dom.js";
import {cluster_status} from "../core/live.js";
import {datacenter, here, place} from "../core/route.js";
import {token} from "../core/session.js";
import {duration} from "../core/times.js";
import {failed_servers, roster} from "../cluster/roster.js";
import {is_rejected, log_in} from "./login.js";

/** @typedef {import("../core/frame.js").Frame} Frame */

/** @type {any[]} Remembered for when this agent stops responding. */
let other_agents = [];

async function remember_agents() {
  const [members, self] = await Promise.all(
    ["agent/members", "agent/self"].map(path => get(path, {dc: ""}).catch(() => null)),
  );
  if (!members) return;
  other_agents = /** @type {any[]} */ (members)
    .filter(one => one.Status === 1 && one.Name !== self?.Config.NodeName)
    .slice(0, 5);
}

/** Behind a proxy, the same URL at another agent's address leads nowhere. */
function links_to_other_agents() {
  if (!location.port || other_agents.length === 0) return null;
  const links = other_agents.map(({Name: name, Addr: address}) => {
    const url = new URL(location.href);
    url.hostname = address.includes(":") ? `[${address}]` : address;
    return [" ", link(url.href, name)];
  });
  return [" Try another agent:", links];
}

/** @param {Frame | null} frame @returns {[string, import("../core/dom.js").Child?]} */
function trouble(frame) {
  const status = cluster_status();
  const age = status?.error ? `What you see is ${duration(Date.now() - status.reached)} old.` : "";
  if (status?.agent_down) return ["The agent does not respond.", [age, links_to_other_agents()]];
  if (is_rejected) return ["Your token has expired or has been deleted.", button("Log in again", log_in)];
  const errors = (frame?.errors || []).filter(each => each !== status?.error).join(" ");
  if (!status || status.leader) {
    const stale =
      frame?.has("stale") && "The server that responded is out of contact with the leader: this may be out of date.";
    return [errors || stale || "", frame?.is_denied && !token() && button("Log in", log_in)];
  }
  const failed = failed_servers(roster());
  const names = failed.length ? ` Unreachable from this agent: ${failed.join(", ")}.` : "";
  const steps = here.view !== "servers" && link(place("servers"), "What to do");
  if (status.error)
    return [
      `The servers of ${datacenter()} cannot be reached: ${status.error.replace(/\.?$/, ".")}${names}`,
      failed.length > 0 && steps,
    ];
  return [
    `${datacenter()} has no leader that this agent can reach: nothing can be changed here, and what you see may be out of date.${names} ${errors}`.trim(),
    steps,
  ];
}

/** @param {Frame | null} frame */
export function show_banners(frame) {
  const [text, more] = trouble(frame);
  const alert = by_id("trouble-text");
  if (alert.textContent !== text) alert.textContent = text; // a screen reader reads every change
  redraw(by_id("trouble-more"), more);
  by_id("trouble").hidden = !text;
  const status = cluster_status();
  document.body.toggleAttribute(
    "data-stale",
    Boolean((status && !status.leader) || frame?.has("stale") || frame?.errors.length),
  );
  const partial = by_id("partial");
  partial.hidden = !frame?.has("filtered") || is_rejected;
  redraw(
    partial,
    token() ? "ACLs hide some results from your token." : "You are not logged in, so ACLs may hide results.",
  );
}

setTimeout(remember_agents, 1000);
setInterval(() => document.hidden || remember_agents(), 300000);
