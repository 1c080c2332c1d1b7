// Other names of our views: Consul's UI paths, and earlier routes.
import {ui_root} from "../core/config.js";
import {decoded} from "../core/names.js";
import {parse_route, place} from "../core/route.js";

/** @typedef {[view: string, name?: string | string[], query?: Record<string, string>]} Target */

/** @param {string[]} parts After "intentions": an ID, or PARTITION:NAMESPACE:SOURCE:PARTITION:NAMESPACE:DESTINATION. */
function intention([id = ""]) {
  if (id === "create") return /** @type {Target} */ (["intentions", "", {create: "1"}]);
  const names = id.split(":");
  return /** @type {Target} */ (
    names.length === 6 && names[0] !== "peer" ? ["intentions", [names[2], names[5]]] : ["intentions"]
  );
}

/** @param {string[]} parts @returns {Target} */
function service([name, tab, ...rest]) {
  if (!name) return ["services"];
  if (tab === "topology" || tab === "routing") return [tab, name];
  if (tab === "intentions")
    return rest[0]?.includes(":") || rest[0] === "create" ? intention(rest) : ["intentions", "", {q: name}];
  if (tab === "instances" && rest.length >= 2) return ["service", name, {node: rest[0], instance: rest[1]}];
  return ["service", name];
}

/** @param {string[]} parts @returns {Target} */
function key(parts) {
  const last = parts.at(-1);
  if (last === "edit" && parts.length > 1) return ["keys", parts.slice(0, -1).join("/")];
  const folder = (last === "create" ? parts.slice(0, -1) : parts).join("/").replace(/\/+$/, "");
  return ["keys", folder && `${folder}/`, last === "create" ? {create: "1"} : {}];
}

/** @type {Record<string, (parts: string[]) => Target>} */
const sections = {
  overview: ([tab]) => [tab === "server-status" ? "servers" : "now"],
  services: service,
  nodes: ([name]) => (name ? ["node", name] : ["nodes"]),
  kv: key,
  intentions: intention,
  acls: ([kind, id]) => ["acls", id ? [kind, id] : kind || "tokens"],
  peers: ([name, tab]) => (name && tab === "imported-services" ? ["services", "", {peer: name}] : ["datacenters"]),
  "routing-config": ([name]) => ["routing", name],
};

/** @param {string} path [_PARTITION/][~NAMESPACE/][:PEER/]DATACENTER/SECTION/... */
function from_consul(path) {
  const query = new URLSearchParams(location.search);
  const parts = path.split("/").map(decoded);
  if (parts.at(-1) === "") parts.pop();
  let peer = "";
  while (/^[_~:]/.test(parts[0] || "")) {
    const prefix = parts.shift() || "";
    if (prefix.startsWith(":")) peer = prefix.slice(1);
  }
  const [dc, section, ...rest] = parts;
  if (!dc || (!section && (dc === "settings" || dc === "setting"))) return "#/now";
  if (section && !Object.hasOwn(sections, section)) return "#/not-found";
  const [view, name, more] = section ? sections[section](rest) : ["services"];
  const health = ["passing", "warning", "critical"].find(each => each === query.get("status"));
  return place(view, name, {dc, peer, q: query.get("filter") || "", health, ...more});
}

/** The route that a URL's fragment stands for. @param {string} hash */
export function current_hash(hash) {
  if (!parse_route(hash).view || hash === "#view")
    return `#/now${hash.includes("?") ? hash.slice(hash.indexOf("?")) : ""}`;
  return hash.replace(/^#\/pool\b/, "#/members");
}

/** The agent serves the page at any path below the UI's. */
export function initial_url() {
  const path = location.pathname.slice(new URL(ui_root).pathname.length);
  return path && path !== "index.html" ? ui_root + from_consul(path) : location.href;
}
