// Sidecars count toward their instance. The servers use the same rule for the lists of services and nodes.
import {key_of, owner_of} from "../core/instances.js";

/** @typedef {import("../core/instances.js").Entry} Entry */
/** @typedef {import("../core/instances.js").InstanceRow} InstanceRow */
/** @typedef {Entry & {sidecars: Entry[]}} Instance Its checks include those of its sidecars. */

/**
 * A proxy is a sidecar if it names an instance of its destination on its own node.
 * @param {Entry[]} entries @param {Entry[]} proxies May contain other entries too.
 * @returns {Instance[]} Without the entries that are sidecars.
 */
export function with_sidecars(entries, proxies) {
  /** @type {Map<Entry, Instance>} */
  const all = new Map(entries.map(entry => [entry, {...entry, sidecars: []}]));
  if (proxies.length === 0) return [...all.values()];
  const by_key = new Map([...all.values()].map(one => [key_of(one), one]));
  for (const entry of proxies) {
    const instance = by_key.get(owner_of(entry));
    if (!instance || instance.Service.Kind) continue;
    instance.sidecars.push(entry);
    const checks = entry.Checks.filter(check => check.ServiceID).map(check => ({...check, of_sidecar: true}));
    instance.Checks = [...instance.Checks, ...checks];
    all.delete(entry);
  }
  return [...all.values()];
}

/** The order of health_of(). */
const precedence = ["maintenance", "critical", "warning", "passing"];

/** @param {InstanceRow} row @param {import("../core/instances.js").SidecarRow} sidecar @returns {InstanceRow} */
function with_sidecar(row, {status, checks, check, output, words}) {
  const both = {...row, has_sidecar: true, words: `${row.words}\n${words}`};
  if (status === row.status) both.checks = row.checks.concat(checks);
  const is_worse = precedence.indexOf(status) < precedence.indexOf(row.status);
  return is_worse ? {...both, status, checks, check: `Sidecar: ${check}`, output} : both;
}

/** with_sidecars() for rows.
 * @param {InstanceRow[]} rows @param {import("../core/instances.js").SidecarRow[]} sidecars */
export function rows_with_sidecars(rows, sidecars) {
  if (sidecars.length === 0) return rows;
  const by_key = new Map(rows.map(row => [row.key, row]));
  for (const sidecar of sidecars) {
    const row = by_key.get(sidecar.owner);
    if (row && !row.kind) by_key.set(row.key, with_sidecar(row, sidecar));
  }
  return [...by_key.values()];
}
