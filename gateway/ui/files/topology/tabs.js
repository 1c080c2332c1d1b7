// The heading that the Topology and Routing views of one service share.
import {h, link, tabs, user_text} from "../core/dom.js";
import {place} from "../core/route.js";

/** @param {string} name */
export const service_heading = name => h("h2", {}, link(place("topology"), "Topology"), " / ", user_text(name));

/** @param {string} name @param {string} current A view. */
export const service_tabs = (name, current) =>
  tabs(
    "Views of the service",
    [
      ["service", "Instances"],
      ["topology", "Connections"],
      ["routing", "Routing"],
    ].map(([view, label]) => ({name: label, href: place(view, name), current: view === current})),
  );
