// The agents' problem list. The UI has no rules of its own for it.

/**
 * @typedef {{ID: string, Kind: string, Severity: "critical" | "warning" | "unknown" | "maintenance", Title: string,
 *   Impact: string, NextStep: string, Since: string, Detail?: string, Node?: string, Service?: string,
 *   Subject?: string, Runbook?: string, Manual?: string, ServicesDown?: number, Services?: AffectedService[]}} Problem
 */
/** @typedef {{Name: string, Severity: "critical" | "warning" | "maintenance", Expected?: number}} AffectedService */
/**
 * @typedef {{Status: "ok" | "unknown" | "warning" | "critical", Counts: Record<string, number>, Problems: Problem[],
 *   Omitted: number}} ProblemList
 */

export const problems_path = "status/problems";

const words = {critical: "critical", warning: "with a warning", unknown: "unknown", maintenance: "in maintenance"};

/** Autopilot removes a dead server, so the remaining ones alone look complete. @param {ProblemList} list */
export const server_problems = list => list.Problems.filter(each => /^(server_|redundancy)/.test(each.Kind));

/** Empty without problems. @param {{Counts: Record<string, number>}} list */
export const summary_of = ({Counts: counts}) =>
  Object.entries(words)
    .filter(([severity]) => counts[severity])
    .map(([severity, word]) => `${counts[severity]} ${word}`)
    .join(", ");
