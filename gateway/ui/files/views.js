// The table of views, in the order of the navigation. The key is the first segment of the route.

/**
 * @typedef {object} Entry
 * @property {string} [name] Its label in the navigation. Without one, `of` names the entry that it belongs to.
 * @property {string} [letter] Opens it after g.
 * @property {string} [of]
 * @property {string[]} [styles] Its style sheets, relative to index.html.
 * @property {() => Promise<{open: (here: import("./core/route.js").Route, frame: import("./core/frame.js").Frame)
 *   => import("./core/frame.js").View}>} load
 */

/** @param {string} file */
const old = async file => (await import(`${"./source.js"}`)).adapted(await import(file));

/** @type {Record<string, Entry>} */
export const views = {
  now: {name: "Now", letter: "n", load: () => import("./catalog/now.js")},
  search: {of: "now", load: () => import("./catalog/search.js")},
  services: {name: "Services", letter: "s", load: () => import("./catalog/services.js")},
  service: {of: "services", load: () => import("./catalog/service.js")},

  nodes: {name: "Nodes", letter: "o", load: () => import("./catalog/nodes.js")},
  node: {of: "nodes", load: () => import("./catalog/node.js")},
  keys: {name: "Key/Value", letter: "k", load: () => old("./keys.js")},

  access: {name: "ACLs", letter: "a", load: () => old("./access.js")},

  servers: {name: "Servers", letter: "r", load: () => import("./cluster/servers.js")},
  members: {name: "Members", letter: "m", load: () => import("./cluster/members.js")},
};
