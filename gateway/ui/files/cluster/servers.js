// The servers: which one leads, how far behind the others are, and how many may fail.
import {action, write_obstacle} from "../core/actions.js";
import {part, write} from "../core/api.js";
import {confirm, notify} from "../core/dialogs.js";
import {card, h, link, note, plural, quiet, redraw, table, user_text} from "../core/dom.js";
import {cluster_status} from "../core/live.js";
import {datacenter, here, place} from "../core/route.js";
import {ago, at} from "../core/times.js";
import {change_list} from "../catalog/changes.js";
import {problems_path, server_problems} from "../catalog/problems.js";
import {has_reported, last_contact} from "./autopilot.js";
import {outage_card} from "./outage.js";
import {refresh_roster, roster, server_status} from "./roster.js";
import {read_versions} from "./versions.js";

const shown_changes = 20;

/** @param {import("./roster.js").Server} server */
const is_voter = ({role}) => role === "voter" || role === "leader";

/**
 * Why the leader would refuse to remove this voter, as far as gossip shows.
 * @param {string} id @param {import("./roster.js").Server[]} servers
 */
function removal_obstacle(id, servers) {
  const remaining = servers.filter(one => is_voter(one) && one.id !== id);
  const alive = remaining.filter(one => one.state !== "failed").length;
  if (write_obstacle() || 2 * alive > remaining.length) return undefined;
  return `Only ${alive} of ${remaining.length} voters would be alive, which is no quorum. Remove failed servers first.`;
}

/** @param {import("./roster.js").Server} server @param {import("./roster.js").Server[]} servers */
function actions({id, name, role, state}, servers) {
  if (!role || role === "leader") return "-";
  const {dc} = here;
  const needs = {resource: "operator"};

  async function transfer() {
    const text = ["Make ", user_text(name), ` the leader of ${datacenter()}?`];
    if (!(await confirm("Transfer leadership", text, {action: "Transfer"}))) return;
    await write("POST", `operator/raft/transfer-leader?id=${part(id)}`, undefined, {dc});
    notify("Leadership transferred");
    refresh_roster();
  }

  async function remove() {
    const text = [
      "Remove ",
      user_text(name),
      ` from the Raft configuration of ${datacenter()}? Do this only if it will not return.`,
    ];
    if (!(await confirm("Remove server", text, {action: "Remove", danger: true}))) return;
    await write("DELETE", `operator/raft/peer?id=${part(id)}`, undefined, {dc});
    notify(`${name} was removed`);
    refresh_roster();
  }

  return h(
    "div",
    {class: "buttons", "data-key": id},
    state === "alive" && role === "voter" && action("Transfer leadership", transfer, {needs}),
    action("Remove", remove, {needs, class: "danger", unavailable: removal_obstacle(id, servers)}),
  );
}

/** @param {import("./roster.js").Server} server @param {number} newest The highest index of any log. */
function progress_cells({state, autopilot}, newest) {
  if (!has_reported(autopilot) || autopilot.NodeStatus !== "alive") return ["-", "-", "-"];
  return [
    plural(newest - autopilot.LastIndex, "entry", "entries"),
    last_contact(autopilot),
    state === "alive" ? [`${at(autopilot.StableSince)}, `, ago(autopilot.StableSince)] : "-",
  ];
}

/** @param {import("./roster.js").Roster} known @param {Map<string, string | undefined>} versions */
function server_table({servers, tolerance, error}, versions) {
  const has_details = tolerance !== null;
  const newest = Math.max(...servers.map(one => one.autopilot?.LastIndex || 0));
  const rows = servers.map(one => [
    link(place("node", one.name), user_text(one.name)),
    [server_status(one), one.reason && [" ", quiet(one.reason)]],
    one.role || "-",
    one.address,
    user_text(versions.get(one.name) || "unknown"),
    ...(has_details ? progress_cells(one, newest) : []),
    actions(one, servers),
  ]);
  const voters = plural(servers.filter(is_voter).length, "voter");
  const details = has_details ? ["Behind by", "Last contact", "Stable since"] : [];
  return [
    has_details &&
      h("p", {}, `${voters}. ${tolerance ? `${tolerance} may fail` : "None may fail"} without losing the quorum.`),
    error && note(`The Raft configuration could not be read, so only gossip's view is shown. ${error}`),
    table(["Server", "Health", "Role", "Address", "Version", ...details, "Actions"], rows, "No servers are visible."),
    has_details && note("A server is healthy if it is alive in gossip and keeps up with the leader's log."),
  ];
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  const servers = h("div");
  const problems = h("div");
  const changes = h("div");
  let versions = new Map();

  function draw() {
    const known = roster();
    if (known) redraw(servers, server_table(known, versions));
    else redraw(servers, note(cluster_status()?.agent_down ? "Could not be loaded." : "Loading…"));
    redraw(changes, change_list(frame.timeline, shown_changes, ["leader", "server"]));
  }

  frame.on_status(draw);
  frame.watch(problems_path, list => {
    const lines = server_problems(list).map(each => [each.Title, each.Detail].filter(Boolean).join(". "));
    redraw(
      problems,
      lines.map(line => h("p", {class: "warning"}, user_text(line))),
    );
  });
  frame.poll(async () => {
    versions = await read_versions("Tags.role == consul");
    draw();
  }, 10000);
  return {
    element: h(
      "div",
      {},
      card("Servers", problems, servers),
      outage_card(frame, true),
      card("Leader and server changes", changes),
    ),
    redraw: draw,
  };
}
