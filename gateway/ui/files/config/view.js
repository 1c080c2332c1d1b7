// The list of config entries.
import {action, require_permission} from "../core/actions.js";
import {part} from "../core/api.js";
import {dialog} from "../core/dialogs.js";
import {card, fill, h, link, note, plural, tag, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {select_field, text_field} from "../editor/controls.js";
import {entry_row, live_list, primary_notice} from "../editor/page.js";
import {open_entry} from "./entry.js";
import {entry_name, kinds, permission_for} from "./kinds.js";

/** @type {[string, string][]} */
const kind_options = [...kinds.keys()].map(kind => [kind, kind]);

/** @param {any} entry */
function summary_of(entry) {
  /** @type {[string, any][]} */
  const lists = [
    ["route", entry.Routes],
    ["split", entry.Splits],
    ["source", entry.Sources],
    ["listener", entry.Listeners],
    ["rule", entry.Rules],
    ["service", entry.Services],
    ["subset", Object.keys(entry.Subsets ?? {})],
  ];
  const protocol = entry.Protocol || entry.Config?.protocol;
  return [
    protocol && `protocol ${protocol}`,
    ...lists.map(([noun, items]) => items?.length > 0 && plural(items.length, noun)),
    entry.Redirect && "redirect",
    entry.Failover && "failover",
    entry.Issuer,
  ]
    .filter(Boolean)
    .join(", ");
}

/** @param {string} first_kind */
async function create(first_kind) {
  const about = h("span", {});
  const kind = select_field("Kind", kind_options, first_kind, about);
  const name = text_field("Name");
  const update = () => {
    const {summary, only_name} = kinds.get(kind.read()) ?? {};
    fill(about, summary);
    name.element.hidden = Boolean(only_name);
    name.input.required = !only_name;
  };
  kind.select.addEventListener("change", update);
  update();
  const submit = () => require_permission(permission_for(kind.read(), name.read().trim()));
  if (await dialog("Create a config entry", [kind.element, name.element], {action: "Continue", submit}))
    location.hash = place("config", [kind.read(), kinds.get(kind.read())?.only_name ?? name.read().trim()]);
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const [kind = "", ...rest] = here.parts;
  if (kind && !kinds.has(kind))
    return {
      element: card(
        "Unknown kind",
        note("There is no kind ", user_text(kind), ". ", link(place("config"), "Show all config entries")),
      ),
    };
  if (rest.join("/")) return open_entry(kind, rest.join("/"), frame);
  const {count, view} = live_list(frame, {
    path: `config/${part(kind)}`,
    noun: ["config entry", "config entries"],
    rows_of: entries =>
      entries
        .map(entry => {
          const [name, summary] = [entry_name(entry), summary_of(entry)];
          const href = place("config", [entry.Kind, name]);
          return {key: href, href, name, summary, kind: entry.Kind, words: `${name} ${entry.Kind} ${summary}`};
        })
        .sort((a, b) => (a.name === b.name ? 0 : a.name < b.name ? -1 : 1)),
    draw: row => entry_row(row.href, user_text(row.name), user_text(row.summary), tag(row.kind)),
  });
  const {select} = select_field("Kind", [["", "All kinds"], ...kind_options], kind);
  select.setAttribute("aria-label", "Show kind");
  select.addEventListener(
    "change",
    () => (location.hash = place("config", select.value, {q: here.query.get("q") ?? ""})),
  );
  const head = h(
    "div",
    {class: "head"},
    h("h2", {}, "Config entries"),
    count,
    select,
    action("Create entry", () => create(kind || "service-defaults"), {class: "primary"}),
  );
  return {
    ...view,
    element: h(
      "section",
      {},
      head,
      kind && note(kinds.get(kind)?.summary),
      primary_notice("Config entries").element,
      view.list.whole,
    ),
  };
}
