// The navigation, the tabs of its current section, the page's title and the skip link.
import {button, by_id, fill, h, redraw} from "../core/dom.js";
import {datacenter, here, place} from "../core/route.js";
import {sections, views} from "../views.js";
import {show_shortcuts} from "./shortcuts.js";

/** @param {string} view */
const shortcut_of = view => `g ${views[view].letter}`;

const entries = Object.entries(sections).map(([name, keys]) => {
  const count = keys[0] === "now" && h("span", {id: "critical-count", title: "Critical problems"});
  return {keys, element: h("a", {title: shortcut_of(keys[0])}, name, count)};
});

export function show_navigation() {
  const current = views[here.view]?.of || here.view;
  for (const {keys, element} of entries) {
    element.href = place(keys[0]);
    element.ariaCurrent = keys.includes(current) ? "page" : null;
  }
  const tabs = entries.find(({keys}) => keys.length > 1 && keys.includes(current))?.keys ?? [];
  by_id("tabs").hidden = tabs.length === 0;
  redraw(
    by_id("tabs"),
    tabs.map(key =>
      h("a", {href: place(key), title: shortcut_of(key), "aria-current": key === current && "page"}, views[key].name),
    ),
  );
  document.title = [here.name, views[current]?.name, datacenter(), "troupe"].filter(Boolean).join(" - ");
}

fill(
  by_id("views"),
  entries.map(each => each.element),
  button("Shortcuts", show_shortcuts, {class: "quiet", title: "?"}),
);
by_id("skip").addEventListener("click", event => {
  event.preventDefault(); // the URL's fragment is the route
  by_id("view").focus();
});
