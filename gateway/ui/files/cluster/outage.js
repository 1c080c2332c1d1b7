// What to do without a leader. The steps follow deploy/docs/recovery.md#quorum-loss.
import {local_datacenter} from "../core/config.js";
import {h, link, note, plural, redraw, user_text} from "../core/dom.js";
import {cluster_status} from "../core/live.js";
import {datacenter, place} from "../core/route.js";
import {failed_servers, roster} from "./roster.js";

/** @param {string} text */
const code = text => h("code", {}, text);

/** @param {string} text */
const command = text => h("pre", {class: "command", tabindex: "0"}, text);

function diagnosis() {
  const servers = roster()?.servers || [];
  const failed = failed_servers(roster());
  const voters = servers.filter(one => one.role === "voter");
  const alive = voters.filter(one => one.state === "alive").length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const advice = " An election takes seconds; if this lasts, check the servers' logs and their RPC port.";
  return h(
    "p",
    {},
    failed.length > 0 && ["Unreachable from this agent: ", h("strong", {}, user_text(failed.join(", "))), ". "],
    voters.length > 0 && `It sees ${alive} of ${plural(voters.length, "voter")} alive, and a quorum needs ${quorum}.`,
    roster() && servers.length === 0 && "The servers are not visible to you.",
    failed.length === 0 && advice,
  );
}

const partition_check = () => [
  h(
    "p",
    {},
    h("strong", {}, "First ask each of the other servers for its leader."),
    " If one has a leader, this is a network partition: repair the network. A recovery would create a second cluster.",
  ),
  command("troupe status"),
];

const steps = () => [
  h(
    "p",
    {},
    h("strong", {}, "If the lost servers can be started again with their disks, do that."),
    " Nothing else is needed.",
  ),
  h(
    "p",
    {},
    "Only if a majority is lost for good, recover from a survivor. Writes that reached only the lost servers are lost, ",
    "and writes in the survivor's log that were never acknowledged take effect.",
  ),
  h(
    "ol",
    {class: "steps"},
    h(
      "li",
      {},
      "Stop every surviving server. Client agents can keep running. If a server serves this page, copy these steps first.",
      command("systemctl stop troupe"),
    ),
    h(
      "li",
      {},
      "Inspect each survivor. Choose the highest ",
      code("Last term"),
      ", and among those the highest ",
      code("Last index"),
      ". Prefer one that says ",
      code("Complete: yes"),
      ".",
      command("troupe data-dir recover -dry-run /var/lib/troupe"),
    ),
    h(
      "li",
      {},
      "On that survivor only, recover and start it. It elects itself.",
      command("troupe data-dir recover /var/lib/troupe"),
      command("systemctl start --no-block troupe"),
    ),
    h("li", {}, "Check it.", command("troupe status")),
    h(
      "li",
      {},
      "Add servers with empty data directories. Do not bring back a majority of the old servers while they cannot ",
      "reach the recovered one: they would elect a leader of their own.",
    ),
  ),
  note(
    "To continue with several survivors or with new addresses, see ",
    code("reference/recovery.md#recover-with-peersjson"),
    " in the manual.",
  ),
];

/**
 * A card that shows itself while the selected datacenter has no leader.
 * @param {import("../core/frame.js").Frame} frame @param {boolean} with_steps Otherwise it links to them.
 */
export function outage_card(frame, with_steps) {
  const element = h("section", {class: "outage", hidden: true});
  frame.on_status(() => {
    const status = cluster_status();
    if (status?.agent_down) return; // the first step stops this agent, and the others must stay readable
    // A client agent whose servers have all failed reports an error instead of an empty leader.
    element.hidden =
      !status || Boolean(status.leader) || (Boolean(status.error) && failed_servers(roster()).length === 0);
    if (element.hidden) return redraw(element);
    redraw(
      element,
      h("h2", {}, `This agent reaches no leader of ${datacenter()}`),
      diagnosis(),
      with_steps ? partition_check() : h("p", {}, link(place("servers"), "Show the servers and what to do")),
      // From another datacenter, a WAN outage looks the same as dead servers.
      with_steps &&
        datacenter() === local_datacenter &&
        h("details", {"data-key": "recovery"}, h("summary", {}, "If no server has a leader"), steps()),
    );
  });
  return element;
}
