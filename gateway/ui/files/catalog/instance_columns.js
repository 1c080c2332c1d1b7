// The columns of the table of instances.
import {button, h, link, quiet, status, user_text} from "../core/dom.js";
import {by_text, rank} from "../core/health.js";
import {is_on_failed_node, natural} from "../core/instances.js";
import {place} from "../core/route.js";
import {ago} from "../core/times.js";
import {metadata_reader} from "./where.js";

/** @typedef {import("../core/instances.js").InstanceRow & {since?: string, outdated?: boolean}} Row */
/** @typedef {import("./table.js").Column<Row>} Column */
/** @typedef {(row: Row) => string | undefined} Reader */

const characters_max = 36;

/** Dead hosts, which may have been replaced long ago, follow the other failures. @param {Row} row */
const health_rank = row => rank[row.status] + (is_on_failed_node(row) ? 0.5 : 0);

/** Sorts the distinct values, of which there are often few. Rows without one come last. @param {Reader} text */
function sort_by(text) {
  /** @param {Row[]} rows @param {number} sign */
  return (rows, sign) => {
    /** @type {Map<string, {order: string, rows: Row[]}>} */
    const groups = new Map();
    for (const row of rows) {
      const value = text(row) || "";
      const group = groups.get(value);
      if (group) group.rows.push(row);
      else groups.set(value, {order: natural(value), rows: [row]});
    }
    const compare = (/** @type {string} */ a, /** @type {string} */ b) => (a && b ? sign * by_text(a, b) : a ? -1 : 1);
    return [...groups.values()].sort((a, b) => compare(a.order, b.order)).flatMap(group => group.rows);
  };
}

/**
 * Without those that are empty in all rows.
 * @param {Row[]} rows All, so that filtering moves no column.
 * @param {object} options
 * @param {string[]} options.metadata
 * @param {boolean} options.is_imported
 * @param {(row: Row) => string} options.place_of
 * @param {(where: string) => void} options.set_where
 * @returns {Column[]}
 */
export function instance_columns(rows, {metadata, is_imported, place_of, set_where}) {
  if (rows.length === 0) return [];
  /** @param {string} prefix @param {string | undefined} value @param {string} [kind] */
  const filter = (prefix, value, kind = "value") =>
    value && button(user_text(value), () => set_where(prefix + value), {class: kind, title: `Show only ${value}`});

  /** @param {string} key @param {string} title @param {Reader} text @param {Column["cell"]} cell @returns {Column[]} */
  function column(key, title, text, cell) {
    let longest = 0;
    for (const row of rows) longest = Math.max(longest, text(row)?.length || 0);
    // In steps, so that few updates change it.
    const width = 4 * Math.ceil(Math.min(characters_max, Math.max(longest, title.length + 1)) / 4) + 2;
    const track = `minmax(calc(${width}ch * var(--least)), ${width}fr)`;
    return longest ? [{key, title, width: track, cell, sort: sort_by(text)}] : [];
  }

  /** @param {string} field */
  function metadata_column(field) {
    const read = metadata_reader(field);
    const title = field.replace(/^meta:/, "").replace(/^node-meta:/, "Node ");
    return column(field, title, read, row => filter(`${field}=`, read(row)));
  }

  const [name] = column(
    "name",
    "Instance",
    row => (row.has_sidecar ? `${row.id} + sidecar` : row.id),
    row => [h("a", {href: place_of(row), title: row.id}, user_text(row.id)), row.has_sidecar && quiet(" + sidecar")],
  );
  return [
    {...name, sort: (rows, sign) => (sign > 0 ? rows : rows.reverse())}, // the worker's order
    {
      key: "health",
      title: "Health",
      width: "12rem",
      cell: row => [
        row.outdated ? status("unknown", `was ${row.status}`) : status(row.status),
        row.since && quiet(" ", ago(row.since)),
      ],
      sort: (rows, sign) => rows.sort((a, b) => sign * (health_rank(a) - health_rank(b))),
    },
    ...column(
      "node",
      "Node",
      row => row.node,
      row => (is_imported ? user_text(row.node) : link(place("node", row.node), user_text(row.node))),
    ),
    ...column(
      "address",
      "Address",
      row => row.address,
      row => user_text(row.address, {title: row.address}),
    ),
    ...column(
      "zone",
      "Zone",
      row => row.zone,
      row => filter("zone:", row.zone),
    ),
    ...metadata.flatMap(metadata_column),
    ...column(
      "tags",
      "Tags",
      row => row.tags.map(each => `${each}   `).join(""), // with room for their borders
      row => row.tags.map(each => filter("tag:", each, "tag")),
    ),
  ];
}
