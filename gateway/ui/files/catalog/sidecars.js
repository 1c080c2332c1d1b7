// Which instance a sidecar belongs to. The servers use the same rule for the lists of services and nodes.
import {folded} from "../core/shapes.js";

/** @typedef {{Node: any, Service: any, Checks: import("../core/health.js").Check[]}} Entry Of the health API. */
/** @typedef {Entry & {sidecars: Entry[]}} Instance Its checks include those of its sidecars. */

/** @param {any} node @param {string} service @param {string} id */
const key_of = (node, service, id = "") => JSON.stringify([folded(node.Node), service, folded(id)]);

/**
 * A proxy is a sidecar if it names an instance of its destination on its own node.
 * @param {Entry[]} entries @param {Entry[]} proxies May contain other entries too.
 * @returns {Instance[]} Without the entries that are sidecars.
 */
export function with_sidecars(entries, proxies) {
  /** @type {Map<Entry, Instance>} */
  const all = new Map(entries.map(entry => [entry, {...entry, sidecars: []}]));
  if (proxies.length === 0) return [...all.values()];
  const by_key = new Map([...all.values()].map(one => [key_of(one.Node, one.Service.Service, one.Service.ID), one]));
  for (const entry of proxies) {
    const {Kind: kind, Proxy: proxy, Service: name} = entry.Service;
    if (kind !== "connect-proxy" || name === proxy.DestinationServiceName) continue;
    const instance = by_key.get(key_of(entry.Node, proxy.DestinationServiceName, proxy.DestinationServiceID));
    if (!instance || instance.Service.Kind) continue;
    instance.sidecars.push(entry);
    const checks = entry.Checks.filter(check => check.ServiceID).map(check => ({...check, of_sidecar: true}));
    instance.Checks = [...instance.Checks, ...checks];
    all.delete(entry);
  }
  return [...all.values()];
}
