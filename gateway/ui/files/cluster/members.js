// The gossip pool: its members and their round-trip times, the keyring, and user events.
import {action, refusal} from "../core/actions.js";
import {get, has_reason, message_of, part, write} from "../core/api.js";
import {acls_enabled, local_datacenter} from "../core/config.js";
import {dialog, notify} from "../core/dialogs.js";
import {card, field, h, link, note, quiet, redraw, status, svg, table, user_text} from "../core/dom.js";
import {List} from "../core/list.js";
import {place} from "../core/route.js";
import {ago} from "../core/times.js";
import {choice, order, sort_choice} from "../catalog/filters.js";
import {force_leave_action, other_pool, round_trip_ms} from "./gossip.js";
import {member_states} from "./roster.js";
import {version_text} from "./versions.js";

/** @typedef {ReturnType<typeof row_of> & {since?: string}} Row */

/** @type {Record<string, string>} */
const health_of = {alive: "passing", leaving: "warning", left: "warning", failed: "critical"};
const drawn_max = 1000;
const events_max = 50;

/** @param {any} member */
function row_of({Name: name, Addr: host, Port: port, Status: code, Tags: tags}) {
  const state = member_states[code] || "failed";
  const address = `${host.includes(":") ? `[${host}]` : host}:${port}`;
  return {
    key: name,
    name,
    address,
    state,
    status: health_of[state],
    role: tags.role === "consul" ? "server" : "client",
    version: version_text(tags.troupe_version),
  };
}

/** Members by their round-trip time from this agent, which is in the middle. @param {Row[]} members */
async function round_trip_map(members) {
  const [self, nodes] = await Promise.all([get("agent/self"), get("coordinate/nodes")]).catch(() => []);
  if (!self?.Coord || !(nodes?.length > 1)) return null;
  const health = new Map(members.map(one => [one.name, one.status]));
  const points = /** @type {any[]} */ (nodes)
    .slice(0, drawn_max)
    .map(({Node: name, Coord: at}) => ({
      name,
      ms: name === self.Config.NodeName ? 0 : round_trip_ms(self.Coord, at),
      angle: Math.atan2(at.Vec[1] - self.Coord.Vec[1], at.Vec[0] - self.Coord.Vec[0]),
    }));
  const farthest = Math.max(...points.map(one => one.ms), 0.1);
  /** @param {number} ms */
  const radius = ms => 90 * Math.sqrt(ms / farthest);
  const label = `Round-trip times from this agent, up to ${farthest.toFixed(1)} ms`;
  return svg(
    "svg",
    {viewBox: "-100 -100 200 200", class: "pool", role: "img", "aria-label": label},
    [farthest, farthest / 4].map(ms => [
      svg("circle", {r: radius(ms), class: "ring"}),
      svg("text", {y: -radius(ms) - 1}, `${ms.toFixed(1)} ms`),
    ]),
    points.map(({name, ms, angle}) =>
      svg(
        "circle",
        {
          r: 2.5,
          cx: radius(ms) * Math.cos(angle),
          cy: radius(ms) * Math.sin(angle),
          class: health.get(name) || "warning",
        },
        svg("title", {}, `${name}: ${ms.toFixed(1)} ms`),
      ),
    ),
  );
}

async function keyring_table() {
  /** @type {any[]} */
  const rings = (await get("operator/keyring")) || [];
  const rows = rings.flatMap(ring =>
    Object.entries(ring.Keys || {}).map(([key, count]) => [
      ring.WAN ? "WAN" : `${ring.Datacenter} LAN`,
      `${key.slice(0, 6)}…`,
      `${count} of ${ring.NumNodes}`,
      key in (ring.PrimaryKeys || {}) ? "yes" : "no",
    ]),
  );
  return table(["Pool", "Key", "Installed on", "Primary"], rows, "No keys are installed.");
}

async function event_table() {
  /** @type {any[]} */
  const events = (await get("event/list")) || [];
  /** @param {string | null} base64 */
  const text_of = base64 => new TextDecoder().decode(Uint8Array.from(atob(base64 || ""), each => each.charCodeAt(0)));
  const rows = events
    .reverse()
    .slice(0, events_max)
    .map(one => [user_text(one.Name), one.ID, user_text(text_of(one.Payload).slice(0, 200))]);
  return table(["Name", "ID", "Payload"], rows, "None are visible.");
}

/** @param {string} title @param {Promise<HTMLElement>} content */
function lazy_card(title, content) {
  const body = h("div", {}, note("Loading…"));
  /** @param {unknown} error */
  const explain = error =>
    note(
      has_reason(error, "gossip_not_encrypted")
        ? "Gossip is not encrypted."
        : `Could not be loaded. ${message_of(error)}`,
    );
  content.catch(explain).then(element => redraw(body, element));
  return card(title, body);
}

async function join() {
  const input = h("input", {required: true, placeholder: "10.0.0.7:8301"});
  const submit = () => write("PUT", `agent/join/${part(input.value.trim())}`, undefined, {dc: ""});
  if (await dialog("Join an agent", field("Address", input), {action: "Join", submit})) notify("Joined");
}

// Joining needs agent:write on the agent's name. A token that may not read that name cannot have it.
function join_button() {
  const first = action("Join", join, {local: true});
  if (!acls_enabled) return first;
  const replace = (/** @type {import("../core/actions.js").ActionOptions} */ options) =>
    first.replaceWith(action("Join", join, {local: true, ...options}));
  get("agent/self", {dc: ""}).then(
    self => replace({needs: {resource: "agent", segment: self.Config.NodeName}}),
    error => error.status === 403 && replace({unavailable: refusal({resource: "agent"})}),
  );
  return first;
}

/** @param {string} dc */
const elsewhere = dc =>
  card(
    `Members of ${dc}`,
    h("p", {}, "An agent knows only the members of its own datacenter. ", other_pool()),
    h(
      "p",
      {class: "buttons"},
      h("a", {class: "button", href: place("nodes")}, `Nodes of ${dc}`),
      h("a", {class: "button", href: place("members", "", {dc: ""})}, `Members of ${local_datacenter}`),
    ),
  );

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  if (here.dc) return {element: elsewhere(here.dc)};
  /** @type {Row[] | null} */
  let rows = null;
  let wanted = "";
  const states = Object.values(member_states);
  const heading = h("h2", {}, "Members");
  const map = h("div");
  const state = choice(
    "Status",
    "status",
    [["", "Any status"], ...states.map(each => /** @type {[string, string]} */ ([each, each]))],
    show,
  );
  const sort = sort_choice(show);
  /** @type {List<Row>} */
  const list = new List({
    label: "Members",
    kind: "members",
    place: row => place("node", row.name),
    complete: row => {
      // Without a leader, the timeline lacks the latest change.
      const change = frame.timeline.newest.get(`member/${row.name}`);
      return {...row, since: change?.Now === row.state ? change.Time : ""};
    },
    draw: row => [
      h(
        "span",
        {class: "what"},
        link(list.place(row), user_text(row.name)),
        " ",
        quiet(`${row.address}, ${row.role}, ${row.version}`),
      ),
      status(row.status, row.state),
      h("span", {class: "when quiet"}, ago(row.since)),
      row.state === "failed" && force_leave_action(row.name),
    ],
  });

  function show() {
    if (!rows) return;
    const all = rows;
    const counts = states.map(each => [all.filter(row => row.state === each).length, each]).filter(([count]) => count);
    heading.textContent = `Members: ${counts.map(each => each.join(" ")).join(", ") || 0}`;
    const kept = all
      .filter(row => !state.value || row.state === state.value)
      .filter(row =>
        `${row.name} ${row.address} ${row.role} ${row.state} ${row.version}`.toLowerCase().includes(wanted),
      );
    list.show(
      kept.sort(order(sort.value)),
      all.length ? "No member matches." : "No members are visible with your permissions.",
    );
  }

  frame.poll(async () => {
    const {body} = await frame.read("agent/members").catch(error => {
      list.fail(error);
      throw error;
    });
    const members = /** @type {any[]} */ (body || []).map(row_of);
    if (members.length !== rows?.length) round_trip_map(members).then(picture => redraw(map, picture));
    rows = members;
    show();
  }, 1000);
  const head = h("div", {class: "head"}, heading, state, sort, join_button());
  return {
    element: h(
      "div",
      {},
      h("section", {}, head, h("div", {class: "beside"}, list.whole, map)),
      lazy_card("Gossip keyring", keyring_table()),
      lazy_card("User events", event_table()),
    ),
    list,
    redraw: () => list.render(),
    search: "Filter by name, address, role or version",
    filter: text => {
      wanted = text.trim().toLowerCase();
      show();
    },
  };
}
