// The header: the choice of datacenter, its servers, and how current the data is.
import {local_datacenter} from "../core/config.js";
import {by_id, h, plural, redraw} from "../core/dom.js";
import {cluster, cluster_status, watch} from "../core/live.js";
import {datacenter, here, place} from "../core/route.js";
import {duration, since} from "../core/times.js";
import {problems_path, server_problems} from "../catalog/problems.js";
import {refresh_roster, roster} from "../cluster/roster.js";
import {refresh_summaries, summaries} from "../datacenters/summaries.js";
import {views} from "../views.js";

const select = /** @type {HTMLSelectElement} */ (by_id("datacenters"));
/** @type {import("../core/timeline.js").Timeline | null} */
let timeline = null;
let stop_counting = () => {};
let roster_read = 0;
/** @type {import("../catalog/problems.js").Problem[]} */
let problems = [];

/** Only a leader's autopilot knows which are healthy. @param {import("../cluster/roster.js").Roster} known */
function count_text({servers, tolerance}) {
  const good = servers.filter(one => one.state === "alive").length;
  const lagging = servers.filter(one => one.state === "unhealthy").length;
  const count = `${good} of ${plural(servers.length, "server")}`;
  if (tolerance === null) return `${count} alive`;
  return `${count} healthy${lagging ? ` (${good + lagging} alive)` : ""}, ${tolerance} may fail`;
}

function servers_text() {
  const status = cluster_status();
  if (!status || status.agent_down) return "";
  const known = roster();
  const leader = known?.servers.find(one => one.role === "leader")?.name || status.leader;
  const elected = since(timeline?.entries.find(each => each.Kind === "leader")?.Time);
  return [
    status.leader ? `Leader ${leader}${elected && ` for ${elected}`}` : status.error ? "Leader unknown" : "No leader",
    problems.find(each => each.Kind === "redundancy")?.Title || (known?.servers.length && count_text(known)),
  ]
    .filter(Boolean)
    .join(" · ");
}

function draw() {
  const status = cluster_status();
  const age = status?.error ? `${duration(Date.now() - status.reached)} old` : status?.leader ? "live" : "stale";
  by_id("servers").textContent = servers_text();
  by_id("servers").classList.toggle("warning", problems.length > 0);
  by_id("age").textContent = status ? `${status.agent_down ? "" : "· "}${age}` : "";
}

function list_datacenters() {
  const all = [...new Set([local_datacenter, ...summaries.keys(), datacenter()])];
  if (all.join() !== [...select.options].map(option => option.value).join())
    select.replaceChildren(...all.map(name => h("option", {value: name})));
  for (const option of select.options) {
    const health = option.value !== datacenter() && summaries.get(option.value)?.text;
    redraw(option, health ? `${option.value}: ${health}` : option.value);
  }
  select.value = datacenter();
}

const describe_datacenters = () => refresh_summaries(list_datacenters);

/** @param {import("../core/timeline.js").Timeline} changes The selected datacenter's. */
export function follow_datacenter(changes) {
  timeline = changes;
  by_id("brand").setAttribute("href", place("now"));
  by_id("servers").setAttribute("href", place("servers"));
  list_datacenters();
  describe_datacenters();
  const count = by_id("critical-count");
  count.textContent = "";
  stop_counting();
  problems = [];
  stop_counting = watch(problems_path, list => {
    count.textContent = list.Counts.critical ? ` ${list.Counts.critical}` : "";
    problems = server_problems(list);
    draw();
  });
  draw();
}

select.addEventListener("focus", describe_datacenters);
setInterval(() => document.hidden || select.options.length < 2 || describe_datacenters(), 10000);
select.addEventListener("change", () => {
  const dc = select.value === local_datacenter ? "" : select.value;
  select.value = datacenter(); // until the view has really changed: it may have unsaved text
  location.hash = place(views[here.view]?.of || here.view, "", {dc});
});
cluster.addEventListener("status", () => {
  draw();
  const interval = cluster_status()?.leader && here.view !== "servers" ? 5000 : 1500;
  if (roster() && Date.now() - roster_read < interval) return;
  roster_read = Date.now();
  refresh_roster();
});
