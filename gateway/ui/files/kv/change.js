// One recorded change: its time and author, its diff, and the line that shows the latest one of a key or folder.
import {action} from "../core/actions.js";
import {ApiError, get, has_reason, read} from "../core/api.js";
import {dialog, notify_error} from "../core/dialogs.js";
import {button, h, note, plural, quiet, redraw, user_text} from "../core/dom.js";
import {key_of} from "../core/names.js";
import {at} from "../core/times.js";
import {facts} from "../editor/page.js";
import {difference_list} from "./plan.js";
import {is_folder, roll_back, scope_of} from "./rollback.js";

/** @typedef {import("../core/frame.js").Frame} Frame */
/**
 * @typedef {object} Change
 * @property {number} Index
 * @property {string} Time
 * @property {string} Kind
 * @property {string} AccessorID
 * @property {string} Description
 * @property {string} Message
 * @property {number} [RollbackTo]
 * @property {number} [UndoOf]
 * @property {{Key: string, KeyBytes?: string, Action: string}[] | null} Keys The first of KeyCount.
 * @property {number} KeyCount
 */
/** @typedef {{Prefix: string, KeptFrom: number, Changes: Change[] | null}} History */

/** @param {Change} change */
export const time_of = ({Time}) => h("time", {datetime: Time, title: Time}, at(Time));

/** @param {Change} change */
export const kind_of = ({Kind, RollbackTo, UndoOf}) =>
  Kind + (RollbackTo ? ` to ${RollbackTo}` : "") + (UndoOf ? ` of ${UndoOf}` : "");

/**
 * Descriptions are not unique, so the accessor ID is always shown.
 * @param {Change} change @param {number} [id_length]
 */
export const author_of = ({AccessorID, Description}, id_length) =>
  AccessorID && [user_text(Description), " ", h("code", {class: "quiet"}, AccessorID.slice(0, id_length))];

/**
 * The newest changes of a key or folder.
 * @param {string} name @param {number} limit @param {number} [last] The highest index.
 * @returns {Promise<History | null>} Null if the agent has no KV history.
 */
export const read_changes = (name, limit, last) =>
  get(`kv-history/changes?${scope_of(name)}&limit=${limit}${last ? `&after=${last + 1}` : ""}`);

/** Whether asking again would fail too. @param {unknown} error */
export const is_unavailable = error => error instanceof ApiError && [403, 409, 501].includes(error.status);

/** @param {string} name @param {Change} change @param {Frame} frame */
async function show_diff(name, change, frame) {
  const {body, filtered} = await read(`kv-history/diff?${scope_of(name)}&from=${change.Index - 1}&to=${change.Index}`);
  if (frame.closed || document.querySelector("dialog[open]")) return;
  if (!body) throw new Error("This agent does not support KV history.");
  const content = [
    facts([
      ["Time", time_of(change)],
      ["Kind", kind_of(change)],
      ["Author", author_of(change)],
      ["Message", change.Message && user_text(change.Message)],
    ]),
    filtered && h("p", {class: "callout warning-note"}, "ACLs may hide some keys of this change."),
    body.length > 0 ? difference_list(body) : note("No differences are visible."),
  ];
  await dialog(`Change ${change.Index}`, content, {wide: true});
}

/** @param {string} name @param {Change} change @param {Frame} frame */
export const diff_button = (name, change, frame) =>
  button("Diff", () => show_diff(name, change, frame).catch(notify_error));

/** It has the same height in every state, so that an update moves nothing. */
export class LatestChange {
  element = h("div", {class: "latest"});
  /** Whether the servers keep a history that this token can read. */
  is_tracked = false;
  #loads = 0;

  /** @param {string} name @param {Frame} frame */
  constructor(name, frame) {
    this.name = name;
    this.frame = frame;
  }

  /**
   * @param {import("./writes.js").Entry | null} [entry] The key, unless this is a folder.
   * @returns {Promise<boolean>} False if it is worth trying again.
   */
  async load(entry) {
    const load = ++this.#loads;
    /** @type {unknown} */
    let error;
    const history = await read_changes(this.name, 1).catch(thrown => void (error = thrown));
    if (load !== this.#loads) return true;
    this.is_tracked = Boolean(history);
    const [change] = history?.Changes ?? [];
    if (change) this.#show(change, Boolean(entry?.Session));
    else if (history) this.#say(`No change is recorded since index ${history.KeptFrom}, where the history begins.`);
    else {
      const why = has_reason(error, "not_tracked")
        ? "Not tracked, so changes have no time or author."
        : "The history is not available.";
      this.#say(entry ? `Modified at index ${entry.ModifyIndex}. ${why}` : why);
    }
    return !error || is_unavailable(error);
  }

  /** @param {string} text */
  #say(text) {
    redraw(this.element, h("p", {class: "quiet"}, text));
  }

  /** @param {Change} change @param {boolean} is_locked */
  #show(change, is_locked) {
    const {name, frame} = this;
    const {Index, Kind, Keys, KeyCount, Message, AccessorID} = change;
    if (Kind === "restore") return this.#say(`A snapshot was restored at ${at(change.Time)}.`);
    const [first] = Keys ?? [];
    const key = is_folder(name) && [user_text(key_of(first).slice(name.length) || name), " "];
    const what = KeyCount > 1 ? `${plural(KeyCount, "key")} changed` : [key, first.Action];
    const undo = async () => {
      await roll_back(name, Index, frame, true);
      if (is_folder(name) && !frame.closed) await this.load();
    };
    const needs = {resource: "key", segment: name};
    redraw(
      this.element,
      h(
        "p",
        {title: Message},
        // A lock's holder writes without a record.
        quiet(is_locked ? "Last recorded change: " : "Last change: "),
        [what, " at ", time_of(change)],
        AccessorID ? [" by ", author_of(change, 8)] : Kind !== "write" && ` (${Kind})`,
        Message && [" · ", user_text(Message)],
      ),
      h(
        "div",
        {class: "buttons", "data-index": Index}, // or redraw() would keep the previous change's buttons
        diff_button(name, change, frame),
        action("Undo change", undo, {needs, unavailable: is_locked ? "The key is locked." : undefined}),
      ),
    );
  }
}
