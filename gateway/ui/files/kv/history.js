// The history of a key or folder: its changes, or with ?show=deleted its deleted keys.
import {action, require_permission} from "../core/actions.js";
import {ApiError, part, write} from "../core/api.js";
import {confirm, notify, prompt} from "../core/dialogs.js";
import {h, link, note, plural, quiet, redraw, table, tabs, tag, user_text} from "../core/dom.js";
import {watch} from "../core/live.js";
import {key_of} from "../core/names.js";
import {place} from "../core/route.js";
import {author_of, diff_button, kind_of, time_of} from "./change.js";
import {path_links} from "./folder.js";
import {is_folder, roll_back, scope_of} from "./rollback.js";

/** @typedef {import("./change.js").Change} Change */
/** @typedef {import("./change.js").History} History */

const changes_per_page = 50;
const searched_max = 1000; // the API's largest page
const listed_keys_max = 3;
const deleted_max = 200;

/** @param {string} name */
const folder_of = name => name.slice(0, name.lastIndexOf("/") + 1);

/**
 * The keys whose latest change is a deletion, grouped by the subfolders of `folder`.
 * @param {Change[]} changes The newest first. @param {string} folder
 */
function find_deleted(changes, folder) {
  const seen = new Set();
  /** @type {Map<string, {latest: Change, count: number}>} */
  const found = new Map();
  for (const change of changes) {
    for (const entry of change.Keys ?? []) {
      const key = key_of(entry);
      if (entry.Action === "deleted" && !seen.has(key)) {
        const child = key.slice(0, key.indexOf("/", folder.length) + 1) || key;
        const group = found.get(child) ?? {latest: change, count: 0};
        ++group.count;
        found.set(child, group);
      }
      seen.add(key);
    }
  }
  return [...found];
}

class HistoryPage {
  body = h("div", {}, note("Loading…"));
  /** @type {History | null} */
  history = null;
  /** @type {string[] | "failed" | null} The tracked prefixes below a folder that has no history itself. */
  tracked_below = null;
  /** @type {(() => void) | null} Set while there is no history for lack of tracking. */
  stop_watching_tracked = null;

  /** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame */
  constructor({name, dc, query}, frame) {
    this.name = name;
    this.dc = dc;
    this.frame = frame;
    this.folder = folder_of(name);
    this.shows_deleted = query.get("show") === "deleted";
    this.after = (!this.shows_deleted && query.get("after")) || "";
    this.to_index = this.rollback_button("Roll back to an index", name, () => this.ask_for_index());
    this.to_index.hidden = true;
    // One change more than a page shows whether there is another page.
    const limit = this.shows_deleted ? searched_max : changes_per_page + 1;
    const path = `kv-history/changes?${scope_of(name)}&limit=${limit}${this.after && `&after=${part(this.after)}`}`;
    // Not frame.watch(), which would show an untracked prefix as an error.
    frame.on_close(watch(path, (history, meta) => this.take(history, meta), {on_error: error => this.fail(error)}));
  }

  /** @param {History | null} history @param {import("../core/http.js").Meta} meta */
  take(history, meta) {
    if (!history) return this.fail(new ApiError(404, "This agent does not support KV history."));
    this.frame.report("history", {meta});
    this.set_history(history);
    const changes = history.Changes ?? [];
    const begins = note(
      "The history of ",
      link(place("history", history.Prefix), user_text(history.Prefix || "all keys")),
      ` begins at index ${history.KeptFrom}.`,
    );
    redraw(this.body, this.shows_deleted ? this.deleted_table(changes) : this.change_table(changes), begins);
  }

  /** @param {History | null} history */
  set_history(history) {
    this.history = history;
    this.to_index.hidden = !history;
    this.stop_watching_tracked?.();
    this.stop_watching_tracked = this.tracked_below = null;
  }

  /** @param {ApiError} error */
  fail(error) {
    const is_untracked = error.reason === "not_tracked";
    this.frame.report("history", is_untracked ? {} : {error});
    if (is_untracked) return this.watch_tracked();
    // As in lists, rows stay during an outage, but not once they are denied.
    if (this.history && error.status !== 403) return;
    this.set_history(null);
    redraw(this.body, h("p", {class: "callout error"}, "The history could not be loaded: ", user_text(error.message)));
  }

  watch_tracked() {
    if (this.stop_watching_tracked) return;
    this.set_history(null);
    /** @param {{Prefix: string}[] | null} body */
    const take = body => {
      this.tracked_below = (body ?? []).map(each => each.Prefix).filter(each => each.startsWith(this.folder));
      this.show_untracked();
    };
    const on_error = () => {
      this.tracked_below = "failed";
      this.show_untracked();
    };
    this.stop_watching_tracked = this.frame.watch("kv-history/tracked", take, {on_error});
  }

  show_untracked() {
    const below = Array.isArray(this.tracked_below) ? this.tracked_below : [];
    const query = {show: this.shows_deleted ? "deleted" : ""};
    const links = below.map(each => h("li", {}, link(place("history", each, query), user_text(each || "All keys"))));
    redraw(
      this.body,
      h("p", {}, user_text(this.name || "The store as a whole"), " is not tracked, so it has no history."),
      h("p", {}, "To keep the history of a folder from now on, run ", h("code", {}, "troupe kv track FOLDER/"), "."),
      // A tracked prefix cannot contain another.
      below.length > 0
        ? [h("h3", {}, "Tracked folders"), h("ul", {class: "users"}, links)]
        : action(this.folder ? "Track this folder" : "Track all keys", () => this.track(), {
            needs: {resource: "operator"},
          }),
    );
  }

  async track() {
    const submit = async () => {
      await require_permission({resource: "key", segment: this.folder});
      await write("PUT", `kv-history/tracked?prefix=${part(this.folder)}`, undefined, {dc: this.dc});
      notify("History is on");
    };
    const text = [
      "Old values of ",
      this.folder ? ["the keys under ", user_text(this.folder)] : "all keys",
      " will be kept, also in snapshots. Whoever can read a key can then read its overwritten and deleted values, including secrets.",
    ];
    if ((await confirm("Keep history?", text, {action: "Track", submit})) && !this.frame.closed) this.frame.reopen();
  }

  /** @param {string} what In the plural. */
  none(what) {
    if (this.frame.has("filtered")) return `No ${what} are visible with your permissions.`;
    return this.frame.has("stale") ? `No ${what} are known, but this may be out of date.` : `No ${what} are recorded.`;
  }

  /** @param {string} label @param {string} name @param {() => unknown} run */
  rollback_button(label, name, run) {
    return action(label, run, {needs: {resource: "key", segment: name}});
  }

  async ask_for_index() {
    const check = (/** @type {string} */ text) => {
      if (!/^[1-9]\d{0,14}$/.test(text.trim())) throw new Error("The index must be a positive whole number.");
    };
    const text = `History begins at index ${this.history?.KeptFrom}.`;
    const index = await prompt("Roll back to an index", {action: "Preview", label: "Index", text, check});
    if (index) await roll_back(this.name, Number(index), this.frame);
  }

  /** @param {string} name A key or folder in this one. */
  history_link(name) {
    return link(place("history", name), user_text(name.slice(this.folder.length) || name));
  }

  /** @param {Change} change */
  keys_of({Keys, KeyCount}) {
    const listed = (Keys ?? []).slice(0, listed_keys_max);
    return [
      listed.map(each => h("div", {}, tag(each.Action), this.history_link(key_of(each)))),
      KeyCount > listed.length && quiet(`and ${KeyCount - listed.length} more`),
    ];
  }

  /** @param {Change[]} changes */
  change_table(changes) {
    const shown = changes.slice(0, changes_per_page);
    const rows = shown.map(change => [
      change.Index,
      time_of(change),
      kind_of(change),
      author_of(change, 8),
      change.Message && user_text(change.Message),
      this.keys_of(change),
      h(
        "div",
        {class: "buttons"},
        // The state just before a snapshot restore is unknown.
        change.Kind !== "restore" && diff_button(this.name, change, this.frame),
        change.Kind !== "restore" &&
          this.rollback_button(`Undo ${change.Index}`, this.name, () =>
            roll_back(this.name, change.Index, this.frame, true),
          ),
        this.rollback_button(`Roll back to ${change.Index}`, this.name, () =>
          roll_back(this.name, change.Index, this.frame),
        ),
      ),
    ]);
    const heads = ["Index", "Time", "Kind", "Author", "Message", "Keys", "Actions"];
    const older = changes.length > shown.length && String(shown.at(-1)?.Index);
    return [
      table(heads, rows, this.none(this.after ? "older changes" : "changes")),
      h(
        "p",
        {class: "buttons", hidden: !this.after && !older},
        this.after && link(place("history", this.name), "Newest changes"),
        older && link(place("history", this.name, {after: older}), "Older changes"),
      ),
    ];
  }

  /** @param {Change[]} changes */
  deleted_table(changes) {
    const deleted = find_deleted(changes, this.folder);
    const rows = deleted
      .slice(0, deleted_max)
      .map(([name, {latest, count}]) => [
        is_folder(name) && name !== this.name
          ? [
              link(place("history", name, {show: "deleted"}), user_text(name.slice(this.folder.length))),
              " ",
              quiet(plural(count, "deleted key")),
            ]
          : this.history_link(name),
        latest.Index,
        time_of(latest),
        author_of(latest, 8),
        this.rollback_button("Restore", name, () => roll_back(name, latest.Index - 1, this.frame)),
      ]);
    const limits = [
      changes.length === searched_max && `Only the newest ${searched_max} changes were searched.`,
      changes.some(each => each.KeyCount > (each.Keys?.length ?? 0)) &&
        "Only the first keys of large changes were searched; their diffs have all.",
      deleted.length > rows.length && `Only the newest ${deleted_max} are shown.`,
    ].filter(Boolean);
    const none = limits.length > 0 ? "No deletions were found." : this.none("deleted keys");
    return [
      table(["Key", "Index", "Time", "Author", "Actions"], rows, none),
      limits.length > 0 && note(limits.join(" ")),
    ];
  }
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const {name, body, to_index, shows_deleted} = new HistoryPage(here, frame);
  const current = h("a", {class: "button", href: place("keys", name)}, is_folder(name) ? "Open folder" : "Open key");
  const title = h("h2", {}, "History of ", user_text(name || "all keys"));
  const parts = tabs("History", [
    {name: "Changes", href: place("history", name), current: !shows_deleted},
    {name: "Deleted keys", href: place("history", name, {show: "deleted"}), current: shows_deleted},
  ]);
  const head = h("div", {class: "head"}, title, current, to_index);
  return {element: h("section", {class: "history"}, head, path_links(name, "history"), parts, body)};
}
