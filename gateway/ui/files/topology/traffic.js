// Reads the traffic of each edge: from the leader for built-in proxies, and from Prometheus for Envoy.
import {get, message_of} from "../core/api.js";
import {has_prometheus} from "../core/config.js";
import {datacenter} from "../core/route.js";

/**
 * Averages of one minute, per second except for Open. An absent one is 0. With Requests, Failed counts requests.
 * @typedef {{MinutesAgo: number, Connections?: number, Requests?: number, Failed?: number, Denied?: number,
 *   Open?: number, Bytes?: number}} Rates
 */
/**
 * @typedef {object} Flow
 * @property {import("./model.js").ApiService} Source
 * @property {import("./model.js").ApiService} Destination
 * @property {boolean} [BuiltInDestination]
 * @property {Rates[]} History Newest first, without the minutes that have no data.
 */
/** @typedef {{flows: Flow[], gap?: string}} Reading `gap` says why flows are missing. */

export const HISTORY_MINUTES = 15;

/** @param {import("../core/frame.js").Frame} frame @returns {Promise<Reading>} */
async function read_built_in(frame) {
  if (frame.is_outdated) throw new Error("only a leader has it.");
  const body = await get("internal/ui/traffic", {leader: true, timeout_ms: 5000});
  const gap = "The leader has dropped traffic reports at a limit, so rates may be too low or missing.";
  return {flows: body.Edges, gap: body.Incomplete ? gap : undefined};
}

/** @param {string} path @param {Record<string, string>} query */
async function query_prometheus(path, query) {
  const url = `internal/ui/metrics-proxy/api/v1/${path}?${new URLSearchParams(query)}`;
  const body = await get(url, {dc: "", leader: true});
  if (body?.status !== "success") throw new Error("ui_config.metrics_proxy.base_url does not lead to Prometheus.");
  return body.data.result;
}

/** One query for all figures, which the label `figure` tells apart. @param {string} dc */
function envoy_query(dc) {
  const labels = `consul_source_datacenter=${JSON.stringify(dc)},consul_source_service!="",consul_destination_service!=""`;
  // Two minutes hold two samples at Prometheus's default scrape interval.
  const rate = (/** @type {string} */ name, more = "") => `rate(envoy_cluster_upstream_${name}{${labels}${more}}[2m])`;
  const sum = "sum by (consul_source_service, consul_destination_service, consul_destination_datacenter)";
  return Object.entries({
    Connections: `${rate("cx_total")} + ${rate("cx_none_healthy")}`,
    Failed: `${rate("cx_connect_fail")} + ${rate("cx_none_healthy")}`,
    Requests: rate("rq_xx"),
    FailedRequests: rate("rq_xx", ',envoy_response_code_class="5"'),
    Open: `envoy_cluster_upstream_cx_active{${labels}}`,
    Bytes: `${rate("cx_rx_bytes_total")} + ${rate("cx_tx_bytes_total")}`,
  })
    .map(([figure, series]) => `label_replace(${sum} (${series}), "figure", "${figure}", "", "")`)
    .join(" or ");
}

/** @returns {Promise<Reading>} */
async function read_envoy() {
  const dc = datacenter();
  // The browser's clock may be wrong.
  const end = Math.floor((await query_prometheus("query", {query: "time()"}))[0]);
  const range = {start: String(end - 60 * (HISTORY_MINUTES - 1)), end: String(end), step: "60"};
  /** @type {Map<string, any[]>} By edge, then by minute. */
  const edges = new Map();
  for (const {metric, values} of await query_prometheus("query_range", {query: envoy_query(dc), ...range})) {
    const key = JSON.stringify([
      metric.consul_source_service,
      metric.consul_destination_service,
      metric.consul_destination_datacenter,
    ]);
    const minutes = edges.get(key) ?? [];
    edges.set(key, minutes);
    for (const [time, value] of values) {
      const MinutesAgo = Math.round((end - time) / 60);
      (minutes[MinutesAgo] ??= {MinutesAgo})[metric.figure] = Number(value);
    }
  }
  const flows = [...edges].map(([key, minutes]) => {
    const [source, Name, there] = JSON.parse(key);
    const is_http = minutes.some(each => "Requests" in each);
    const History = minutes
      .filter(each => "Connections" in each)
      .map(each => (is_http ? {Requests: 0, ...each, Failed: each.FailedRequests} : each));
    return {Source: {Name: source}, Destination: {Name, Datacenter: there === dc ? "" : there}, History};
  });
  return {flows: flows.filter(each => each.History.length > 0)};
}

/**
 * Calls `take` after each change. A source that fails has no flows, so old rates never pass for current ones.
 * @param {import("../core/frame.js").Frame} frame
 * @param {(flows: Flow[], gaps: string[], is_first: boolean) => void} take `is_first`: of one source.
 */
export function follow_traffic(frame, take) {
  /** @type {Reading[]} */
  const readings = [];
  /** @param {string} name @param {typeof read_built_in} read @param {number} ms */
  function follow(name, read, ms) {
    const at = readings.push({flows: []}) - 1;
    let polls = 0;
    frame.poll(async () => {
      const is_first = polls++ === 0;
      const reading = await read(frame).catch(error => ({
        flows: [],
        gap: `The traffic of ${name} is unknown: ${message_of(error).slice(0, 300)}`,
      }));
      if (JSON.stringify(reading) === JSON.stringify(readings[at])) return;
      readings[at] = reading;
      take(
        readings.flatMap(each => each.flows),
        readings.flatMap(each => each.gap ?? []),
        is_first,
      );
    }, ms);
  }
  follow("built-in proxies", read_built_in, 5000);
  if (has_prometheus) follow("Envoy proxies", read_envoy, 10000);
}
