// What an entry of the health API means. The worker uses this too, to reduce entries to the rows of a table.
import {by_text, is_maintenance, rank} from "./health.js";

/** @typedef {{Node: any, Service: any, Checks: import("./health.js").Check[]}} Entry */
/**
 * @typedef {object} Health
 * @property {string} status
 * @property {string[]} checks The IDs of those that have this status.
 * @property {string} check The name of the first that fails.
 * @property {string} output Its first line.
 */
/**
 * @typedef {Health & {key: string, id: string, node: string, address: string, zone: string, tags: string[],
 *   meta: Record<string, string>, node_meta: Record<string, string>, kind: string, destination: string,
 *   words: string, has_sidecar?: boolean}} InstanceRow
 */
/** @typedef {Health & {owner: string, words: string}} SidecarRow */

const output_max = 300;

/** The servers treat names that differ only in ASCII case as one. @param {string} name */
export const folded = name => name.replace(/[A-Z]+/g, letters => letters.toLowerCase());

/** @param {string} host @param {number} [port] */
export const host_port = (host, port) => (port ? `${host.includes(":") ? `[${host}]` : host}:${port}` : host);

/** @param {Entry} entry @returns {string} */
export const address_of = ({Node: node, Service: service}) =>
  service.SocketPath || host_port(service.Address || node.Address, service.Port);

/** As in messages/catalog/locality.hpp. @param {Entry} entry @returns {string} */
export const zone_of = ({Node: node, Service: {Locality: own}}) =>
  (own?.Region || own?.Zone ? own : node.Locality)?.Zone || "";

/** @param {any} node @param {string} service @param {string} id */
const key = (node, service, id = "") => JSON.stringify([folded(node.Node), service, folded(id)]);

/** @param {Entry} entry */
export const key_of = ({Node: node, Service: service}) => key(node, service.Service, service.ID);

/** The key of the instance whose sidecar this is, if that exists and is no proxy or gateway. @param {Entry} entry */
export function owner_of({Node: node, Service: {Kind: kind, Proxy: proxy, Service: name}}) {
  if (kind !== "connect-proxy" || name === proxy.DestinationServiceName) return "";
  return key(node, proxy.DestinationServiceName, proxy.DestinationServiceID);
}

/** Sorts as text in the order in which people count: n2 before n10. @param {string} text */
export const natural = text => text.toLowerCase().replace(/\d+/g, digits => digits.padStart(12, "0"));

/** As in the problem list, maintenance explains any other failure. @param {import("./health.js").Check} check */
const precedence = check => (is_maintenance(check) ? -1 : rank[check.Status]);

/** @param {import("./health.js").Check[]} checks @returns {Health} */
export function health_of(checks) {
  const least = Math.min(...checks.map(precedence));
  const deciding = checks.filter(check => precedence(check) === least);
  // The other checks of a dead node are outdated.
  const first = deciding.find(check => check.CheckID === "serfHealth") || deciding[0];
  const status = least < 0 ? "maintenance" : first?.Status || "passing";
  const ids = deciding.map(check => check.CheckID);
  if (status === "passing") return {status, checks: ids, check: "", output: ""};
  const text = (least < 0 ? first.Notes : first.Output) || "";
  return {status, checks: ids, check: first.Name, output: text.trim().slice(0, output_max).split("\n", 1)[0]};
}

/** @param {Health} health */
export const is_on_failed_node = ({status, checks}) => status === "critical" && checks.includes("serfHealth");

/** @param {string[]} words @param {import("./health.js").Check[]} checks */
function searchable(words, checks) {
  for (const check of checks)
    if (check.Status !== "passing") words.push(check.Name, is_maintenance(check) ? check.Notes : check.Output);
  return words.join("\n").toLowerCase();
}

/** @param {Entry} entry @returns {InstanceRow} */
function instance_row(entry) {
  const {Node: node, Service: service, Checks: checks} = entry;
  const [address, zone, tags, meta] = [address_of(entry), zone_of(entry), service.Tags || [], service.Meta || {}];
  const pairs = [meta, node.Meta || {}].flatMap(each => Object.entries(each)).map(pair => pair.join("="));
  return {
    key: key_of(entry),
    id: service.ID,
    node: node.Node,
    address,
    zone,
    tags,
    meta,
    node_meta: node.Meta || {},
    kind: service.Kind || "",
    destination: service.Proxy?.DestinationServiceName || "",
    words: searchable([service.ID, node.Node, address, zone, ...tags, ...pairs], checks),
    ...health_of(checks),
  };
}

/** From health/service. Ordered by ID and node, which a tab's stable sort then keeps. @param {Entry[]} entries */
export const instance_rows = entries =>
  entries
    .map(entry => ({entry, name: natural(`${entry.Service.ID} ${entry.Node.Node}`)}))
    .sort((a, b) => by_text(a.name, b.name))
    .map(({entry}) => instance_row(entry));

/** From health/connect. @param {Entry[]} entries @returns {SidecarRow[]} */
export const sidecar_rows = entries =>
  entries.flatMap(entry => {
    const owner = owner_of(entry);
    const checks = entry.Checks.filter(check => check.ServiceID);
    return owner ? {owner, words: searchable([address_of(entry)], checks), ...health_of(checks)} : [];
  });
