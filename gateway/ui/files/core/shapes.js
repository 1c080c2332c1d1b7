// What views need of large results. The worker reduces them, so the rest never reaches a tab.
import {folded, instance_rows, sidecar_rows} from "./instances.js";

/** @typedef {{key: string, name: string, kind: string, tags: string[], total: number, failing: number, status: string,
 *   nodes: string[], words: string}} ServiceRow */
/** @typedef {{key: string, name: string, address: string, status: string, instances: number, critical: number,
 *   words: string}} NodeRow */

/** @param {string[]} words */
const searchable = words => words.join("\n").toLowerCase();

/**
 * `rows`, with `changed` replacing those of the same name.
 * @param {any[]} rows
 * @param {any[]} changed
 * @param {string} by
 */
export function merged(rows, changed, by) {
  const names = new Set(changed.map(row => folded(row[by])));
  return rows.filter(row => !names.has(folded(row[by]))).concat(changed);
}

/** A list of changes withdraws the row of proxies that have become sidecars. @param {ServiceRow} row */
export const is_listed = row => row.kind !== "connect-proxy" || row.total > 0;

/** @type {Record<string, (rows: any[]) => unknown[]>} */
export const shapes = {
  // From internal/ui/services?failing. It maps row to row, so a tab can be sent only those that changed.
  services: rows =>
    rows.map(row => ({
      key: row.Name,
      name: row.Name,
      kind: row.Kind || "",
      tags: row.Tags || [],
      total: row.InstanceCount,
      failing: row.FailingCount || 0,
      // With failing instances, the view takes it from the problem list.
      status: row.FailingCount || !row.InstanceCount ? "unknown" : row.ChecksWarning ? "warning" : "passing",
      nodes: row.FailingCount ? row.Nodes || [] : [], // one for each instance
      words: searchable([row.Name, ...(row.Tags || [])]),
    })),
  instances: instance_rows,
  sidecars: sidecar_rows,
  // From internal/ui/nodes?summary.
  nodes: rows =>
    rows.map(row => ({
      key: row.Node,
      name: row.Node,
      address: row.Address,
      status: row.Status,
      instances: row.InstanceCount,
      critical: row.ChecksCritical,
      words: searchable([row.Node, row.Address, row.ID, ...Object.values(row.Meta || {})]),
    })),
};
