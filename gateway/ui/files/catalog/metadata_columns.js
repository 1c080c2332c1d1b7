// Which metadata the table of instances shows. The URL has the user's choice as `columns`: meta:KEY,node-meta:KEY.
import {dialog} from "../core/dialogs.js";
import {h, note, user_text} from "../core/dom.js";
import {here, set_query} from "../core/route.js";

/** @typedef {import("../core/instances.js").InstanceRow} Row */

const defaults_max = 3;
const groups_max = 12;
const version_key = /version|release|revision|commit|build/i;

/** The distinct values of each key, up to one more than `groups_max`. @param {Record<string, string>[]} all */
function census(all) {
  /** @type {Map<string, {values: Set<string>, count: number}>} */
  const found = new Map();
  for (const meta of all) {
    for (const key in meta) {
      if (!meta[key]) continue;
      let entry = found.get(key);
      if (!entry) found.set(key, (entry = {values: new Set(), count: 0}));
      entry.count++;
      if (entry.values.size <= groups_max) entry.values.add(meta[key]);
    }
  }
  return found;
}

/** Versions, the nodes' `zone`, and then keys that divide the instances into a few groups.
 * @param {Row[]} rows */
function useful(rows) {
  const found = census(rows.map(row => row.meta));
  const keys = [...found.keys()].sort();
  const limit = Math.min(groups_max, Math.max(2, rows.length / 2));
  const dividing = keys.filter(key => {
    const {values, count} = found.get(key) || {values: new Set(), count: 0};
    const groups = values.size + Number(count < rows.length);
    return groups > 1 && groups <= limit;
  });
  const versions = keys.filter(key => version_key.test(key)).sort((a, b) => a.length - b.length);
  const own = (/** @type {string[]} */ names) => names.map(key => `meta:${key}`);
  const zone = rows.some(row => row.node_meta.zone && !row.zone) ? ["node-meta:zone"] : [];
  return [...own(found.has("version") ? ["version"] : []), ...own(versions), ...zone, ...own(dividing)];
}

export class MetadataColumns {
  constructor() {
    /** @type {Row[]} */
    this.rows = [];
    /** @type {string[]} Only ever added to, so that an update takes no column away. */
    this.defaults = [];
  }

  /** @param {Row[]} rows */
  take(rows) {
    this.rows = rows;
    if (this.defaults.length < defaults_max)
      this.defaults = [...new Set([...this.defaults, ...useful(rows)])].slice(0, defaults_max);
  }

  get chosen() {
    const fields = here.query.get("columns")?.split(",");
    return fields ? [...new Set(fields)].filter(field => /^(node-)?meta:/.test(field)) : this.defaults;
  }

  /** @param {() => void} changed */
  choose(changed) {
    /** @param {string} field @param {boolean} is_shown */
    const set = (field, is_shown) => {
      const others = this.chosen.filter(each => each !== field);
      set_query({columns: (is_shown ? [...others, field] : others).join(",") || "none"});
      changed();
    };
    /** @param {string} title @param {string} kind @param {Record<string, string>[]} all */
    const group = (title, kind, all) => {
      const boxes = [...census(all).keys()].sort().map(key => {
        const field = `${kind}:${key}`;
        const box = h("input", {type: "checkbox", checked: this.chosen.includes(field)});
        box.onchange = () => set(field, box.checked);
        return h("label", {}, box, user_text(key));
      });
      return h("fieldset", {class: "column-choice"}, h("legend", {}, title), boxes.length ? boxes : note("No keys."));
    };
    const [own, of_nodes] = [this.rows.map(row => row.meta), this.rows.map(row => row.node_meta)];
    dialog("Columns", [group("Service metadata", "meta", own), group("Node metadata", "node-meta", of_nodes)]);
  }
}
