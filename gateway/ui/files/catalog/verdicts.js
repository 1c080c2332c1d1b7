// Each service's severity, as the problem list gives it.
import {plural} from "../core/dom.js";
import {watch} from "../core/live.js";
import {problems_path} from "./problems.js";

/** @typedef {import("../core/shapes.js").ServiceRow & {gone?: boolean}} Row */
/** @typedef {"passing" | "warning" | "critical" | "maintenance" | "unknown"} Severity */
/** @typedef {{status: Severity, total: number, failing: number}} Verdict Its counts leave out replaced instances. */

export class Verdicts {
  /** @param {import("../core/frame.js").Frame} frame @param {() => void} changed */
  constructor(frame, changed) {
    /** @type {Map<string, import("./problems.js").AffectedService>} */
    this.listed = new Map();
    this.is_complete = false;
    let last = "";
    /** @param {import("./problems.js").ProblemList | null} list */
    const take = list => {
      const problems = list?.Problems ?? [];
      const services = problems.flatMap(each => each.Services ?? []);
      this.listed = new Map(services.map(each => [each.Name, each]));
      this.is_complete = list?.Omitted === 0 && !problems.some(each => /^(unchecked|hidden)$/.test(each.Kind));
      const now = JSON.stringify([services, this.is_complete]);
      if (now !== last) changed();
      last = now;
    };
    frame.on_close(watch(problems_path, take, {on_error: () => take(null)}));
  }

  /**
   * For a service of the selected datacenter that has failing instances in the catalog.
   * @param {string} name @param {number} total @param {number} failing
   * @returns {Verdict}
   */
  of(name, total, failing) {
    const healthy = total - failing;
    const found = this.listed.get(name);
    if (found) {
      const expected = Math.max(healthy, Math.min(total, found.Expected ?? total));
      return {status: found.Severity, total: expected, failing: expected - healthy};
    }
    if (!this.is_complete) return unjudged(total, failing);
    return healthy > 0 ? {status: "passing", total: healthy, failing: 0} : {status: "unknown", total, failing};
  }
}

/** For what the list lacks, such as imports. @param {number} total @param {number} failing @returns {Verdict} */
export const unjudged = (total, failing) => ({status: failing < total ? "warning" : "critical", total, failing});

/**
 * A row of the service list, with its verdict. The problem list counts a sidecar toward its instance.
 * @template {Row} T @param {T} row @param {Verdicts | null} verdicts Null for a peer's services. @returns {T}
 */
export function judged(row, verdicts) {
  if (row.failing === 0) return row;
  const is_covered = verdicts && !row.gone && row.kind !== "connect-proxy";
  return {...row, ...(is_covered ? verdicts.of(row.name, row.total, row.failing) : unjudged(row.total, row.failing))};
}

/** @param {Row} row */
export function health_text({status: state, total, failing}) {
  if (total === 0) return "No instances";
  return state === "warning" && failing === 0
    ? `${plural(total, "instance")}, with a warning`
    : `${total - failing} of ${total} healthy`;
}

/** @param {Row} a @param {Row} b */
export const by_impact = (a, b) => b.failing * a.total - a.failing * b.total || b.failing - a.failing;
