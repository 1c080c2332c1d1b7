// An edge's traffic as text and as a chart.
import {h, quiet, svg} from "../core/dom.js";
import {attempts_of, current_rates, failed_share} from "./model.js";
import {HISTORY_MINUTES} from "./traffic.js";

/** @typedef {import("./model.js").Edge} Edge */
/** @typedef {import("./traffic.js").Rates} Rates */

const BAR_STEP = 7,
  CHART_HEIGHT = 22;

/** Two digits and an SI prefix. @param {number} value @param {string} [gap] Before the prefix. */
function short(value, gap = "") {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log10(value) / 3)));
  return `${Number((value / 1000 ** power).toPrecision(2))}${gap}${["", "k", "M", "G", "T"][power]}`;
}

/** @param {Rates} rates */
const unit_of = rates => (rates.Requests === undefined ? "conn/s" : "req/s");

/** @param {Rates} rates */
const failure_text = rates => `${short(100 * failed_share(rates))}% ${rates.Denied ? "denied or failed" : "failed"}`;

/** @param {Edge} edge */
export function rate_text(edge) {
  const rates = current_rates(edge);
  if (!rates) return edge.flow ? "no current data" : "no data";
  return `${short(attempts_of(rates))} ${unit_of(rates)}${rates.Failed ? `, ${failure_text(rates)}` : ""}`;
}

/** For the graph, which has little room. @param {Edge} edge */
export function rate_label(edge) {
  const rates = current_rates(edge);
  if (!rates) return undefined;
  const is_pooled = rates.Requests === undefined && !rates.Connections && rates.Open;
  return is_pooled ? `${Math.ceil(rates.Open ?? 0)} open` : `${short(attempts_of(rates))}/s`;
}

/** A bar for each minute that has data. @param {Rates[]} history */
function chart(history) {
  const peak = Math.max(...history.map(attempts_of));
  const failing = history.filter(each => each.Failed).length;
  const label = `Last ${HISTORY_MINUTES} minutes: up to ${short(peak)} ${unit_of(history[0])}; minutes with failures: ${failing}`;
  /** @param {Rates} rates @param {number} value @param {string} kind */
  const bar = (rates, value, kind) => {
    const height = value ? Math.max(2, Math.min(1, value / peak) * CHART_HEIGHT) : 1;
    const x = (HISTORY_MINUTES - 1 - rates.MinutesAgo) * BAR_STEP;
    return svg("rect", {class: kind, x, y: CHART_HEIGHT - height, width: BAR_STEP - 1, height});
  };
  return svg(
    "svg",
    {class: "traffic-chart", width: HISTORY_MINUTES * BAR_STEP, height: CHART_HEIGHT, role: "img", "aria-label": label},
    svg("title", {}, label),
    history.map(each => [bar(each, attempts_of(each), "all"), each.Failed ? bar(each, each.Failed, "failed") : null]),
  );
}

/** @param {Edge} edge */
export function traffic_cell(edge) {
  const rates = current_rates(edge);
  return [
    h("span", {class: !rates ? "quiet" : rates.Failed ? "critical" : ""}, rate_text(edge)),
    rates && h("div", {}, quiet(`${Math.ceil(rates.Open ?? 0)} open, ${short(rates.Bytes ?? 0, " ")}B/s`)),
    edge.flow && chart(edge.flow.History),
  ];
}
