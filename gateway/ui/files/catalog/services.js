// All services of the datacenter, or those imported from a peer.
import {get} from "../core/api.js";
import {h, quiet, status, tag, user_text} from "../core/dom.js";
import {by_text, rank} from "../core/health.js";
import {Memory} from "../core/list.js";
import {place} from "../core/route.js";
import {is_listed} from "../core/shapes.js";
import {ago} from "../core/times.js";
import {choice, count_text, has_health, health_choice} from "./filters.js";
import {health_bar} from "./health_bar.js";
import {after_typing, instance_filter} from "./instance_search.js";
import {of_peer, peer_notice} from "./peers.js";
import {Table} from "./table.js";
import {by_impact, health_text, judged, Verdicts} from "./verdicts.js";

/** @typedef {import("../core/shapes.js").ServiceRow & {gone?: boolean, since?: string, outdated?: boolean}} Row */

const shown_tags = 6;

/** @param {(a: Row, b: Row) => number} compare @returns {(rows: Row[], sign: number) => Row[]} */
const sort_by = compare => (rows, sign) => rows.sort((a, b) => sign * (compare(a, b) || by_text(a.name, b.name)));

/** The failing share has the service's severity. @param {Row} row */
const bar = ({status: state, total, failing}) =>
  health_bar([
    [state, failing],
    [failing ? "passing" : state, total - failing],
  ]);

/** @param {(row: Row) => string} place_of @param {Memory<Row>} memory @returns {import("./table.js").Column<Row>[]} */
const columns = (place_of, memory) => [
  {
    key: "name",
    title: "Service",
    width: "minmax(10rem, 3fr)",
    cell: row => [
      h("a", {href: place_of(row), title: row.name}, user_text(row.name)),
      row.kind && quiet(" ", row.kind),
    ],
    sort: sort_by(() => 0),
  },
  {
    key: "health",
    title: "Health",
    width: "17rem",
    cell: row =>
      memory.dismissal(row) || [
        row.outdated ? status("unknown", `was: ${health_text(row)}`) : status(row.status, health_text(row)),
        row.since && quiet(" ", ago(row.since)),
      ],
    sort: sort_by((a, b) => rank[a.status] - rank[b.status] || by_impact(a, b)),
  },
  {
    key: "instances",
    title: "Instances",
    width: "12rem",
    cell: row => !row.gone && h("span", {class: "share"}, h("span", {}, String(row.total)), !row.outdated && bar(row)),
    sort: (rows, sign) => rows.sort((a, b) => sign * (b.total - a.total) || by_text(a.name, b.name)),
    descends: true,
  },
  {
    key: "tags",
    title: "Tags",
    width: "minmax(10rem, 3fr)",
    cell: ({tags}) => [
      tags.slice(0, shown_tags).map(tag),
      tags.length > shown_tags && quiet(`+${tags.length - shown_tags}`),
    ],
  },
];

/** Offered only where there are peers. @param {string} peer @param {() => void} changed */
function source_choice(peer, changed) {
  const slot = h("span", {hidden: true});
  get("peerings")
    .catch(() => null)
    .then((/** @type {{Name: string}[] | null} */ peerings) => {
      const names = [...new Set([...(peerings || []).map(each => each.Name), peer])].filter(Boolean);
      /** @type {[string, string][]} */
      const options = names.map(name => [name, `Imported from ${name}`]);
      if (names.length) slot.replaceWith(choice("Source", "peer", [["", "This datacenter"], ...options], changed));
    });
  return slot;
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  const peer = here.query.get("peer") || "";
  let is_loaded = false;
  let wanted = "";
  /** The services that have an instance with `text` in its ID or address. */
  let by_instance = {text: "", names: new Set()};
  /** @type {Memory<Row>} */
  const memory = new Memory(show);
  const verdicts = peer ? null : new Verdicts(frame, update);
  const title = peer ? `Services imported from ${peer}` : "Services";
  const heading = h("h2", {}, title);
  const notice = peer_notice();
  const health = health_choice(show);
  /** @param {Row} row */
  const place_of = row => place("service", row.name, {peer});
  /** @type {Table<Row>} */
  const list = new Table({
    label: "Services",
    kind: "services",
    place: place_of,
    complete: row => ({
      ...row,
      outdated: frame.is_outdated,
      since: row.status === "passing" || peer ? undefined : frame.timeline.of_service(row),
    }),
    sorted: show,
  });
  list.set_columns(columns(place_of, memory));

  /** @param {number} count */
  function why_empty(count) {
    if (count > 0) return wanted && by_instance.text !== wanted ? "Searching…" : "No service matches.";
    if (frame.has("filtered")) return "No services are visible with your permissions.";
    return peer ? "No services are imported from this peer." : "No services are registered.";
  }

  function show() {
    if (!is_loaded) return;
    const text = wanted.toLowerCase();
    const all = memory.rows.map(row => judged(row, verdicts));
    const found = by_instance.text === wanted ? by_instance.names : new Set();
    const kept = all.filter(
      row => has_health(row.status, health.value) && (row.words.includes(text) || found.has(row.name)),
    );
    heading.textContent = `${title}: ${count_text(kept.filter(row => !row.gone).length, memory.present.length)}`;
    list.show(kept, why_empty(all.length));
  }

  function update() {
    list.keep_in_place(show);
  }

  const search_instances = after_typing(frame, async () => {
    const text = wanted;
    let names = {};
    try {
      if (text) names = await get(of_peer(`catalog/services?${instance_filter(text)}`, peer));
      frame.report("instances", {});
    } catch (error) {
      frame.report("instances", {error});
    }
    if (text === wanted) by_instance = {text, names: new Set(Object.keys(names || {}))};
    show();
  });

  /** @param {Row[]} rows @param {import("../core/http.js").Meta} meta */
  const take = (rows, meta) => {
    is_loaded = true;
    // A sidecar has a row for a moment if it is registered before its instance, or deregistered after it.
    memory.present = memory.present.filter(row => row.kind !== "connect-proxy");
    memory.take(rows.filter(is_listed));
    notice.update(meta);
    update();
  };
  const path = peer ? of_peer("internal/ui/services?failing", peer) : "internal/ui/services?failing&changed";
  frame.watch(path, take, {shape: "services", on_error: error => list.fail(error)});
  frame.on_outdated(() => list.render());
  const head = h("div", {class: "head"}, heading, memory.dismiss_all, source_choice(peer, frame.reopen), health);
  return {
    element: h("section", {}, head, notice.element, list.whole),
    list,
    redraw: () => list.render(),
    search: "Filter by name, tag, address or ID",
    filter: text => {
      wanted = text.trim();
      search_instances();
      show();
    },
  };
}
