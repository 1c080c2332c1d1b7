// The datacenter's recent changes, which say since when things are as they are.
import {watch} from "./live.js";

export const recent_count = 1000;
export const recent_path = `timeline?limit=${recent_count}`;

export class Timeline {
  /** @param {() => void} changed */
  constructor(changed) {
    /** @type {any[]} Newest first. */
    this.entries = [];
    /** @type {Map<string, any>} */
    this.newest = new Map();
    /** @type {"loading" | "failed" | "filtered" | "complete"} */
    this.state = "loading";
    this.error = "";
    /** @param {Error} error */
    const on_error = error => {
      this.error = `Cause: ${error.message}`;
      this.state = "failed";
      changed();
    };
    /** @param {any[] | null} body @param {import("./http.js").Meta} meta */
    const take = (body, meta) => {
      this.error = "";
      this.state = meta.filtered ? "filtered" : "complete";
      this.newest = new Map();
      for (const entry of body || []) {
        this.newest.set(`${entry.Kind}/${entry.Node}`, entry);
        this.newest.set(`${entry.Kind}/${entry.Node}/${entry.CheckID}`, entry);
        if (entry.ServiceName) this.newest.set(`service/${entry.ServiceName}`, entry);
      }
      this.entries = (body || []).reverse();
      changed();
    };
    this.close = watch(recent_path, take, {on_error});
  }

  /** @param {string} key @returns {string} Empty if it was longer ago than the timeline remembers. */
  time_of(key) {
    return this.newest.get(key)?.Time || "";
  }

  /** @param {string} node */
  of_member(node) {
    return this.time_of(`member/${node}`);
  }

  /** @param {{Node: string, CheckID: string}} check */
  of_check({Node: node, CheckID: id}) {
    const time = id === "serfHealth" ? this.of_member(node) : this.time_of(`maintenance/${node}/${id}`);
    return time || this.time_of(`check/${node}/${id}`);
  }

  /** The last change of a service, or failure of one of its nodes. @param {{name: string, nodes: string[]}} service */
  of_service({name, nodes}) {
    const failures = nodes.map(node => this.newest.get(`member/${node}`)).filter(entry => entry?.Now === "failed");
    const changes = [name, `${name}-sidecar-proxy`].map(each => this.time_of(`service/${each}`));
    return [...changes, ...failures.map(entry => entry.Time)].sort().pop() || "";
  }
}
