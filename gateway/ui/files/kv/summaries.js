// The values and last changes of a folder's visible rows, read one request at a time. Only a value's start is kept.
import {ApiError, get, write} from "../core/api.js";
import {cluster_status} from "../core/live.js";
import {key_field, key_of} from "../core/names.js";
import {visible} from "../editor/diff.js";
import {is_unavailable, read_changes} from "./change.js";
import {from_base64} from "./value.js";

/** @typedef {import("./change.js").Change} Change */
/**
 * @typedef {object} Summary
 * @property {number} index The ModifyIndex; 0 if the key is gone or hidden.
 * @property {number} size
 * @property {string | null} text The start of the value, on one line; null for binary data.
 * @property {boolean} is_cut
 * @property {boolean} is_locked
 * @property {string} [expires_at]
 * @property {Change | null} [change] Null if the key is tracked, but its change is not recorded.
 */

const decoded_max = 320; // Base64 digits
const whole_max = 80; // bytes
const transaction_max = 128; // the API's limit
const response_bytes = 2 ** 20; // what a batch aims for
const changes_per_request = 50;

/** @param {Partial<import("./writes.js").Entry>} entry @returns {Summary} */
function summarize({Value, ModifyIndex = 0, Session, ExpiresAt} = {}) {
  const base64 = Value ?? "";
  const size = (base64.length / 4) * 3 - (base64.endsWith("==") ? 2 : base64.endsWith("=") ? 1 : 0);
  const start = from_base64(base64.slice(0, decoded_max));
  const stream = start.length < size; // the cut may split a character
  let text = null;
  try {
    if (!start.includes(0)) text = new TextDecoder("utf-8", {fatal: true}).decode(start, {stream});
  } catch {
    // Binary.
  }
  return {
    index: ModifyIndex,
    size,
    text: text && visible(text.trim().replace(/\s*\n\s*/g, " ↵ ")) + (stream ? "…" : ""),
    is_cut: size > whole_max,
    is_locked: Boolean(Session),
    expires_at: ExpiresAt,
  };
}

/** @param {object[]} operations Only reads. @returns {Promise<any[]>} */
async function read_keys(operations) {
  const body = operations.map(KV => ({KV}));
  const {Results} = await write("PUT", cluster_status()?.leader ? "txn" : "txn?stale", body, {dry_run: true});
  return (Results ?? []).map((/** @type {any} */ each) => each.KV);
}

export class Summaries {
  /** @type {string[]} This folder if it is tracked, or else the tracked ones below it. */
  tracked = [];
  has_failed = false;
  /** @type {Map<string, Summary>} */
  #known = new Map();
  /** @type {Set<string>} They have changed, and are shown as they were until they are read again. */
  #outdated = new Set();
  /** @type {Map<number, Change>} By index. */
  #changes = new Map();
  /** @type {Map<string, number>} Where the history of each tracked prefix begins. */
  #kept_from = new Map();
  #must_check = false;
  #is_running = false;
  #batch_size = 8; // no request tells the size of a value, so start small

  /**
   * @param {import("../core/frame.js").Frame} frame @param {string} folder
   * @param {{visible: () => string[], changed: () => void}} rows
   */
  constructor(frame, folder, rows) {
    this.frame = frame;
    this.folder = folder;
    this.rows = rows;
  }

  /** What is known of a visible key. The rest is fetched. @param {string} key */
  of(key) {
    if (!this.has_failed) this.#run();
    return this.#known.get(key) ?? (this.has_failed ? "failed" : undefined);
  }

  /** To be called when a key under the folder may have changed. @param {boolean} is_tracked */
  async refresh(is_tracked) {
    const all = is_tracked
      ? [{Prefix: this.folder}]
      : await get("kv-history/tracked").catch(error => (is_unavailable(error) ? null : Promise.reject(error)));
    this.tracked = (all ?? [])
      .map((/** @type {{Prefix: string}} */ each) => each.Prefix)
      .filter((/** @type {string} */ prefix) => prefix.startsWith(this.folder));
    this.#must_check = true;
    this.#run();
  }

  async #run() {
    if (this.#is_running) return;
    this.#is_running = true;
    await new Promise(resolve => setTimeout(resolve)); // until the list has drawn its rows
    try {
      while (!this.frame.closed && (await this.#step(this.rows.visible()))) this.rows.changed();
      if (this.has_failed) this.frame.report("values", {});
      this.has_failed = false;
    } catch (error) {
      this.has_failed = true;
      this.frame.report("values", {error});
      if (!this.frame.closed) this.rows.changed();
    }
    this.#is_running = false;
  }

  /** Sends the most urgent request. @param {string[]} keys @returns {Promise<boolean>} False if none is needed. */
  async #step(keys) {
    if (this.#must_check) {
      this.#must_check = false;
      await this.#check(keys.slice(0, transaction_max));
      return true;
    }
    const missing = keys.filter(key => !this.#known.has(key) || this.#outdated.has(key));
    if (missing.length > 0) {
      await this.#read_values(missing.slice(0, this.#batch_size));
      return true;
    }
    // The newest first: a page of history goes back from there, and often covers the others.
    const [next] = keys
      .map(key => ({key, summary: /** @type {Summary} */ (this.#known.get(key))}))
      .filter(({summary}) => summary.change === undefined && summary.index && !summary.is_locked)
      .filter(({key}) => this.#prefix_of(key) !== undefined)
      .sort((one, other) => other.summary.index - one.summary.index);
    if (next) next.summary.change = await this.#find_change(next.key, next.summary.index);
    return Boolean(next);
  }

  /** Finds the changed keys without downloading values, and forgets those out of sight. @param {string[]} keys */
  async #check(keys) {
    const kept = [...this.#known].filter(([key]) => keys.includes(key));
    this.#known = new Map(kept);
    this.#changes.clear();
    if (kept.length === 0) return;
    try {
      await read_keys(kept.map(([key, {index}]) => ({Verb: "check-index", ...key_field(key), Index: index})));
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 409)) throw error;
      for (const {OpIndex} of JSON.parse(error.message).Errors) this.#outdated.add(kept[OpIndex][0]);
    }
  }

  /** @param {string[]} keys */
  async #read_values(keys) {
    const entries = await read_keys(keys.map(key => ({Verb: "get-or-empty", ...key_field(key)})));
    const found = new Map(entries.map(entry => [key_of(entry), entry]));
    for (const key of keys) {
      this.#known.set(key, summarize(found.get(key)));
      this.#outdated.delete(key);
    }
    const largest = Math.max(1, ...entries.map(entry => entry.Value?.length ?? 0));
    this.#batch_size = Math.min(transaction_max, Math.ceil(response_bytes / largest));
  }

  /** @param {string} key */
  #prefix_of(key) {
    return this.tracked.find(prefix => key.startsWith(prefix));
  }

  /** @param {string} key @param {number} index Its ModifyIndex. */
  async #find_change(key, index) {
    const prefix = this.#prefix_of(key) ?? key;
    const is_too_old = () => index <= (this.#kept_from.get(prefix) ?? 0);
    /** @param {string} name @param {number} limit */
    const changes_of = async (name, limit) => {
      const history = await read_changes(name, limit, index).catch(error =>
        is_unavailable(error) ? null : Promise.reject(error),
      );
      if (history) this.#kept_from.set(prefix, history.KeptFrom);
      return (history?.Changes ?? []).filter(each => each.Kind !== "restore").map(each => ({...each, Keys: null}));
    };
    if (!this.#changes.has(index) && !is_too_old())
      for (const each of await changes_of(prefix, changes_per_request)) this.#changes.set(each.Index, each);
    // A lock or a renewed TTL moves the index without a change.
    return this.#changes.get(index) ?? (is_too_old() ? null : ((await changes_of(key, 1))[0] ?? null));
  }
}
