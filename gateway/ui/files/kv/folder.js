// A folder of the KV store, and the search for paths below it.
import {action, require_permission} from "../core/actions.js";
import {get, key_path, message_of, write} from "../core/api.js";
import {confirm, notify, prompt} from "../core/dialogs.js";
import {h, link, plural, user_text} from "../core/dom.js";
import {List} from "../core/list.js";
import {decoded, fits_in_path, key_field, key_of} from "../core/names.js";
import {datacenter, here, place, take_create_request} from "../core/route.js";
import {keep_for_undo, undo_bar} from "./undo.js";

const shown_max = 5000;
const searched_max = 50000;
const undone_max = 500; // keys whose values are kept for undoing
const transaction_max = 128; // the API's limit

/** The links to the folders that contain a key or folder. @param {string} name @param {string} [view] */
export function path_links(name, view = "keys") {
  const folders = name.split("/").slice(0, -1);
  const links = folders.map((each, i) => [
    link(place(view, `${folders.slice(0, i + 1).join("/")}/`), user_text(each || "(empty)")),
    " / ",
  ]);
  return h("p", {class: "path"}, link(place(view), "All keys"), " / ", links);
}

/** @param {number} count @param {import("../core/dom.js").Child} which */
function confirm_deletion(count, which) {
  const text = [
    `Delete ${plural(count, "key")} `,
    which,
    ` in ${datacenter()}?`,
    count > undone_max && " This cannot be undone.",
  ];
  return confirm("Delete keys", text, {action: `Delete ${plural(count, "key")}`, danger: true});
}

/** @param {string} name */
async function delete_folder(name) {
  const {dc} = here;
  const path = `kv/${key_path(name)}`;
  const count_keys = async () => ((await get(`${path}?keys`, {dc})) || []).length;
  const count = await count_keys();
  if (dc !== here.dc || !(await confirm_deletion(count, name ? ["under ", user_text(name)] : "(the whole store)")))
    return;
  /** @type {any[] | null} */
  const entries = count <= undone_max ? (await get(`${path}?recurse`, {dc})) || [] : null;
  if ((entries?.length ?? (await count_keys())) > count)
    throw new Error("Keys were added meanwhile. Nothing was deleted.");
  await write("DELETE", `${path}?recurse`, undefined, {dc});
  keep_for_undo(entries && entries.map(entry => ({name: key_of(entry), entry})), dc);
  notify(`Deleted ${plural(entries?.length ?? count, "key")}`);
}

/** @param {string[]} names @param {string} text What they were found by. */
async function delete_matching(names, text) {
  const {dc} = here;
  if (!(await confirm_deletion(names.length, ["matching “", user_text(text), "”"]))) return;
  /** @type {import("./undo.js").Change[]} */
  const changes = [];
  for (const name of names.length <= undone_max ? names : []) {
    const [entry] = (await get(`kv/${key_path(name)}`, {dc})) || [];
    if (entry) changes.push({name, entry});
  }
  let deleted = 0;
  try {
    while (deleted < names.length) {
      const batch = names.slice(deleted, deleted + transaction_max);
      await write(
        "PUT",
        "txn",
        batch.map(name => ({KV: {Verb: "delete", ...key_field(name)}})),
        {dc},
      );
      deleted += batch.length;
    }
  } catch (error) {
    throw new Error(`Deleted ${deleted} of ${plural(names.length, "key")}. ${message_of(error)}`);
  } finally {
    const gone = new Set(names.slice(0, deleted));
    if (deleted)
      keep_for_undo(
        changes.filter(each => gone.has(each.name)),
        dc,
      );
  }
  notify(`Deleted ${plural(deleted, "key")}`);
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
  /** @type {List<{key: string, label: string}>} */
  const list = new List({
    label: "Keys",
    kind: "plain",
    place: row => place("keys", row.key),
    draw: row => h("span", {class: "what"}, link(list.place(row), user_text(row.label))),
  });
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
      frame.watch(`kv/${key_path(name)}?keys&url-encoded&limit=${searched_max}`, take, {
        on_error: error => list.fail(error),
      });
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
  frame.watch(`kv/${key_path(name)}?keys&url-encoded&separator=/&limit=${shown_max}`, take, {
    on_error: error => list.fail(error),
  });
  const head = h(
    "div",
    {class: "head"},
    heading,
    h("a", {class: "button", href: place("history", name)}, "History"),
    h("a", {class: "button", href: place("history", name, {show: "deleted"})}, "Deleted keys"),
    delete_all,
    delete_found,
    action("Create key", create, {class: "primary"}),
  );
  return {
    element: h("section", {}, head, path_links(name), undo_bar(), list.whole),
    list,
    filter,
    search: "Search paths",
  };
}
