// The tables of views and of the navigation.
import {here} from "./core/route.js";

/**
 * @typedef {object} Entry
 * @property {string} [name] Its label. Without one, `of` names the view that it belongs to.
 * @property {string} [letter] Opens it after g.
 * @property {string} [of]
 * @property {string[]} [styles] Its style sheets, relative to index.html.
 * @property {() => Promise<{open: (here: import("./core/route.js").Route, frame: import("./core/frame.js").Frame)
 *   => import("./core/frame.js").View}>} load
 */

const editor_styles = ["editor/editor.css"];
const kv_styles = [...editor_styles, "kv/kv.css"];

/** @type {Record<string, Entry>} By the first segment of the route. */
export const views = {
  now: {name: "Overview", letter: "n", styles: ["catalog/now.css"], load: () => import("./catalog/now.js")},
  search: {of: "now", load: () => import("./catalog/search.js")},
  manual: {of: "now", load: () => import("./shell/manual.js")},
  services: {
    name: "Services",
    letter: "s",
    styles: ["catalog/service.css"],
    load: () => import("./catalog/services.js"),
  },
  service: {of: "services", styles: ["catalog/service.css"], load: () => import("./catalog/service.js")},
  topology: {name: "Topology", letter: "t", styles: ["graph/graph.css"], load: () => import("./topology/view.js")},
  routing: {of: "topology", styles: ["graph/graph.css"], load: () => import("./routing/view.js")},
  timeline: {
    name: "Timeline",
    letter: "l",
    styles: ["timeline/timeline.css"],
    load: () => import("./timeline/view.js"),
  },

  nodes: {name: "Nodes", letter: "o", load: () => import("./catalog/nodes.js")},
  node: {of: "nodes", load: () => import("./catalog/node.js")},
  keys: {
    name: "Key/Value",
    letter: "k",
    styles: kv_styles,
    load: () => (/[^/]$/.test(here.name) ? import("./kv/key.js") : import("./kv/folder.js")),
  },
  history: {of: "keys", styles: kv_styles, load: () => import("./kv/history.js")},

  intentions: {name: "Intentions", letter: "i", styles: editor_styles, load: () => import("./intentions/view.js")},
  config: {name: "Config entries", letter: "c", styles: editor_styles, load: () => import("./config/view.js")},
  acls: {name: "ACLs", letter: "a", styles: editor_styles, load: () => import("./acls/view.js")},
  access: {of: "acls", styles: editor_styles, load: () => import("./acls/view.js")},

  servers: {name: "Servers", letter: "r", load: () => import("./cluster/servers.js")},
  datacenters: {
    name: "Datacenters",
    letter: "d",
    styles: ["datacenters/datacenters.css"],
    load: () => import("./datacenters/view.js"),
  },
  members: {name: "Gossip members", letter: "m", load: () => import("./cluster/members.js")},
};

/** @type {Record<string, string[]>} The navigation. An entry opens its first view, and shows several as tabs. */
export const sections = {
  Overview: ["now"],
  Services: ["services"],
  Nodes: ["nodes", "members"],
  Mesh: ["topology", "intentions", "config"],
  "Key/Value": ["keys"],
  Timeline: ["timeline"],
  ACLs: ["acls"],
  Cluster: ["servers", "datacenters"],
};
