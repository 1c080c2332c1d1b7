// The whole timeline. Only its newest entries are watched: older ones never change, so they are read once.
import {read} from "../core/api.js";
import {recent_count, recent_path} from "../core/timeline.js";
import {change_of} from "./groups.js";

/** @typedef {import("./groups.js").Entry} Entry */

export const retained_count = 10000; // timeline_entries_max of the servers
const page_size = 3000;
const update_ms = 250;

export class History {
  /** @param {import("../core/frame.js").Frame} frame @param {() => void} changed */
  constructor(frame, changed) {
    this.frame = frame;
    this.changed = changed;
    /** @type {import("./groups.js").Change[]} Newest first, without gaps. */
    this.changes = [];
    /** @type {"loading" | "failed" | "loaded"} Of the newest entries. */
    this.state = "loading";
    /** @type {"loading" | "failed" | "loaded"} */
    this.older = "loading";
    /** @type {Entry[] | null} The live result that is not yet merged. */
    this.pending = null;
    this.is_merging = false;
    const on_error = () => {
      this.state = "failed";
      changed();
    };
    frame.watch(recent_path, body => this.take((body || []).reverse()), {on_error});
  }

  /** @param {Entry[]} recent Newest first. */
  async take(recent) {
    this.pending = recent;
    this.state = "loaded";
    if (this.changes.length === 0) this.changes = recent.map(change_of);
    if (this.is_merging) return;
    this.is_merging = true;
    if (this.older === "loading") this.changed();
    while (this.pending && !this.frame.closed) {
      const entries = this.pending;
      this.pending = null;
      await this.merge(entries);
      if (!this.frame.closed) this.changed();
      await new Promise(resolve => setTimeout(resolve, update_ms));
    }
    this.is_merging = false;
  }

  /** Reads backward from `recent` until it reaches known entries or the oldest. @param {Entry[]} recent */
  async merge(recent) {
    const known = this.older === "loaded" ? this.changes : [];
    let changes = recent.map(change_of);
    let has_more = recent.length === recent_count;
    try {
      while (has_more && changes.length < retained_count && !this.frame.closed) {
        const last = changes[changes.length - 1];
        const overlap = known.findIndex(each => each.key === last.key && each.ms === last.ms);
        if (overlap >= 0) {
          changes = changes.concat(known.slice(overlap + 1));
          break;
        }
        const page = await this.read_before(last.key);
        changes = changes.concat(page.map(change_of));
        has_more = page.length === page_size;
      }
      this.older = "loaded";
    } catch {
      this.older = "failed";
    }
    this.changes = changes.slice(0, retained_count);
  }

  /** @param {string} key @returns {Promise<Entry[]>} */
  async read_before(key) {
    // Not frame.read(): the banner of a failed page would outlive a successful retry, which has another path.
    const result = await read(`timeline?limit=${page_size}&after=${key}`, {stale: true});
    if (result.filtered) this.frame.report("older entries", {meta: {...result, stale: false}});
    return (result.body || []).reverse();
  }
}
