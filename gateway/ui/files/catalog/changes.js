// Entries of the timeline as sentences.
import {h, link, note, quiet, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {at} from "../core/times.js";

/** @type {Record<string, string>} */
const kv_events = {
  write: "written",
  apply: "applied",
  rollback: "rolled back",
  expiry: "expired",
  session: "deleted when a session ended",
  replication: "replicated",
  tracked: "now tracked",
  untracked: "no longer tracked",
  purged: "history purged",
  accepted: "changes accepted",
  reverted: "replicated again",
};

/** @param {any} entry */
function subject_of({Kind: kind, Node: node, ServiceName: service, Name: name}) {
  if (kind === "kv") return name ? [name.endsWith("/") ? "Folder " : "Key ", user_text(name)] : "KV store";
  if (kind === "leader") return "Leader";
  if (kind === "peering") return ["Peering with ", user_text(name)];
  if (kind === "check") return [user_text(service || node), ": ", user_text(name)];
  if (kind === "tag") return ["Tag ", user_text(name), " of ", user_text(service), " on ", user_text(node)];
  if (kind === "member") return ["Node ", user_text(node)];
  if (kind === "server") return ["Server ", user_text(node)];
  if (kind === "session") return ["Session ", name && [user_text(name), " "], "on ", user_text(node)];
  if (kind === "maintenance") return ["Maintenance of ", service && [user_text(service), " on "], user_text(node)];
  return [`${kind} `, user_text(name || node)];
}

/** @param {any} entry */
function place_of({Kind: kind, Node: node, ServiceName: service, Name: name}) {
  if (kind === "kv") return place("history", name);
  if (kind === "peering") return place("datacenters");
  if (service) return place("service", service);
  return kind === "leader" || kind === "server" ? place("servers") : place("node", node);
}

/** @param {any} entry */
function change_of({Kind: kind, Was: was, Now: now, Text: text}) {
  const word = (kind === "kv" && kv_events[now]) || now;
  const [state, detail] = [h("strong", {}, user_text(word)), (text || "").trim().split("\n", 1)[0]];
  if (kind === "leader" && was === now)
    return [
      state,
      " re-elected after a period without a leader ",
      quiet(user_text(detail.replace(/^elected in /, ""))),
    ];
  return [was && [user_text(was), " → "], state, " ", quiet(user_text(detail))];
}

const without_entries = {
  loading: "Loading…",
  failed: "The timeline could not be loaded.",
  filtered: "No changes are visible with your permissions.",
  complete: "No changes have been recorded.",
};

/** @param {import("../core/timeline.js").Timeline} timeline @param {number} count @param {string[]} [kinds] */
export function change_list(timeline, count, kinds) {
  const entries = timeline.entries.filter(entry => !kinds || kinds.includes(entry.Kind)).slice(0, count);
  if (entries.length === 0) return note(`${without_entries[timeline.state]} ${timeline.error}`.trim());
  /** @param {any} entry */
  const item = entry =>
    h(
      "li",
      {},
      h("time", {datetime: entry.Time}, at(entry.Time)),
      h("span", {}, link(place_of(entry), subject_of(entry)), " ", change_of(entry)),
    );
  return h("ol", {class: "events"}, entries.map(item));
}
