// A folder of the KV store, and the search for paths below it.
import {action, require_permission} from "../core/actions.js";
import {key_path, read} from "../core/api.js";
import {prompt} from "../core/dialogs.js";
import {h, link, quiet, tag, user_text} from "../core/dom.js";
import {List} from "../core/list.js";
import {decoded, fits_in_path} from "../core/names.js";
import {place, take_create_request} from "../core/route.js";
import {at} from "../core/times.js";
import {author_of, LatestChange, time_of} from "./change.js";
import {delete_folder, delete_matching} from "./deletion.js";
import {Summaries} from "./summaries.js";
import {export_button, import_folder} from "./transfer.js";
import {undo_bar} from "./undo.js";

/** @typedef {import("./summaries.js").Summary} Summary */
/** @typedef {{key: string, label: string, is_tracked?: boolean, summary?: Summary | "failed"}} Row */

const shown_max = 5000;
const searched_max = 50000;
const poll_ms = 2000;

/** The links to the folders that contain a key or folder. @param {string} name @param {string} [view] */
export function path_links(name, view = "keys") {
  const folders = name.split("/").slice(0, -1);
  const links = folders.map((each, i) => [
    link(place(view, `${folders.slice(0, i + 1).join("/")}/`), user_text(each || "(empty)")),
    " / ",
  ]);
  return h("p", {class: "path"}, link(place(view), "All keys"), " / ", links);
}

/** @param {number} bytes */
const size_text = bytes => (bytes < 1024 ? `${bytes} B` : `${(bytes / 1024).toFixed(bytes < 10240 ? 1 : 0)} KiB`);

/** @param {Row} row */
function value_cell({key, summary, is_tracked}) {
  if (key.endsWith("/")) return [quiet("Folder"), is_tracked && tag("tracked")];
  if (!summary) return quiet("…");
  if (summary === "failed") return quiet("Could not be loaded");
  const {index, text, size, is_cut, is_locked, expires_at} = summary;
  if (!index) return quiet("Deleted, or not readable");
  return [
    text === null ? quiet("Binary") : size === 0 ? quiet("Empty") : h("code", {}, user_text(text)),
    (text === null || is_cut) && tag(size_text(size)),
    is_locked && tag("locked"),
    expires_at && tag(`expires ${at(expires_at)}`),
  ];
}

/** @param {Row} row */
function change_cell({summary}) {
  const change = typeof summary === "object" ? summary.change : undefined;
  if (!change) return change === null && quiet("Not in the history");
  return [
    h("span", {}, time_of(change), " ", author_of(change, 8)),
    change.Message && user_text(change.Message, {class: "quiet", title: change.Message}),
  ];
}

/**
 * @param {import("../core/route.js").Route} here
 * @param {import("../core/frame.js").Frame} frame
 * @returns {import("../core/frame.js").View}
 */
export function open(here, frame) {
  const {name} = here;
  /** @type {string[] | null} */
  let children = null;
  /** @type {string[] | null} All keys below the folder, once there is a search. */
  let descendants = null;
  let is_searching = false;
  let wanted = "";
  const heading = h("h2", {}, "Key/Value");
  const latest = new LatestChange(name, frame);
  /** @type {List<Row>} */
  const list = new List({
    label: "Keys",
    kind: "keys",
    place: row => place("keys", row.key),
    complete: row =>
      row.key.endsWith("/")
        ? {...row, is_tracked: summaries.tracked.includes(row.key)}
        : {...row, summary: summaries.of(row.key)},
    draw: row => [
      h("span", {class: "name"}, link(list.place(row), user_text(row.label))),
      h("span", {class: "value"}, value_cell(row)),
      h("span", {class: "change"}, change_cell(row)),
    ],
  });
  const columns = h(
    "div",
    {class: "columns", "aria-hidden": "true", hidden: true},
    ["Name", "Value", "Last change"].map(text => h("span", {}, text)),
  );
  const table = h("div", {class: "key-table"}, columns, list.whole);
  /** @type {Summaries} */
  const summaries = new Summaries(frame, name, {
    visible: () => [...list.drawn.keys()].filter(key => !key.endsWith("/")),
    changed: () => list.render(),
  });
  let seen_index = -1;

  // A live query of names reports no change of a value, and one of values would download the subtree.
  async function refresh() {
    const {index} = await read(`kv/${key_path(name)}?keys&separator=/&limit=1`);
    if (index === seen_index && !summaries.has_failed) return;
    const is_loaded = await latest.load();
    await summaries.refresh(latest.is_tracked);
    show();
    if (is_loaded) seen_index = index;
  }
  const matching = () => descendants?.filter(each => each.toLowerCase().includes(wanted.toLowerCase()));
  const needs = {resource: "key", segment: name};
  const delete_all = action(name ? "Delete folder" : "Delete all keys", () => delete_folder(name), {
    needs,
    class: "danger",
  });
  const delete_found = action("Delete matching keys", () => delete_matching(matching() || [], wanted), {
    class: "danger",
  });

  function show() {
    const names = wanted ? matching() : children?.filter(each => each !== name);
    delete_all.hidden = Boolean(wanted) || !children?.length;
    delete_found.hidden = !wanted || !names?.length;
    columns.hidden = !names?.length;
    table.classList.toggle("tracked", latest.is_tracked || (Boolean(wanted) && summaries.tracked.length > 0));
    if (!names) return frame.errors.length || list.show([], "Loading…");
    const is_cut = wanted ? descendants?.length === searched_max : children?.length === shown_max;
    const cut = wanted ? ` among the first ${searched_max} keys` : " shown; search to find the others";
    heading.textContent = `Key/Value: ${names.length}${is_cut ? cut : ""}`;
    const none = frame.has("filtered") ? "No keys are visible with your permissions." : "There are no keys here.";
    list.show(
      names.map(key => ({key, label: wanted ? key : key.slice(name.length)})),
      wanted ? "No key matches." : none,
    );
  }

  /** @param {{status: number}} error */
  function on_error(error) {
    if (error.status === 403) [children, descendants, columns.hidden] = [null, null, true];
    list.fail(error);
  }

  /** @param {string} text */
  function filter(text) {
    wanted = text;
    if (text && !is_searching) {
      is_searching = true;
      /** @param {string[] | null} body */
      const take = body => {
        descendants = (body || []).map(decoded);
        show();
      };
      frame.watch(`kv/${key_path(name)}?keys&url-encoded&limit=${searched_max}`, take, {on_error});
    }
    show();
  }

  async function create() {
    // Only the folder, which exists, may have a name that Consul's clients cannot read.
    const key_at = (/** @type {string} */ path) => (name.startsWith("/") ? path : path.replace(/^\/+/, ""));
    const check = (/** @type {string} */ path) => {
      const key = key_at(path);
      if (!fits_in_path(key) && !(key.startsWith(name) && fits_in_path(key.slice(name.length))))
        throw new Error("A new key cannot have surrounding spaces, repeated slashes or the segments . and ..");
      return require_permission({resource: "key", segment: key});
    };
    const path = await prompt("Create a key", {action: "Continue", label: "Path", value: name, required: true, check});
    if (path) location.hash = place("keys", key_at(path));
  }
  if (take_create_request()) create();

  /** @param {string[] | null} body */
  const take = body => {
    children = (body || []).map(decoded);
    show();
  };
  frame.watch(`kv/${key_path(name)}?keys&url-encoded&separator=/&limit=${shown_max}`, take, {on_error});
  frame.poll(refresh, poll_ms);
  const head = h(
    "div",
    {class: "head"},
    heading,
    h("a", {class: "button", href: place("history", name)}, "History"),
    h("a", {class: "button", href: place("history", name, {show: "deleted"})}, "Deleted keys"),
    export_button(name, frame),
    action("Import", () => import_folder(name, frame)),
    delete_all,
    delete_found,
    action("Create key", create, {class: "primary"}),
  );
  return {
    element: h("section", {}, head, path_links(name), latest.element, undo_bar(), table),
    list,
    filter,
    search: "Search paths",
  };
}
