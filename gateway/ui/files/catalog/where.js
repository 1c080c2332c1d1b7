// Exact filters for instances, such as tag:canary or meta:version=2.1. The URL has one as `where`.

/** @typedef {import("../core/instances.js").InstanceRow} Row */

/** @param {string} text @param {string} separator @returns {[string, string]} */
function cut(text, separator) {
  const at = text.indexOf(separator);
  return at < 0 ? [text, ""] : [text.slice(0, at), text.slice(at + 1)];
}

/** @type {Map<string, string>} */
const kinds = new Map([
  ["tag", "Tag"],
  ["meta", "Metadata"],
  ["node-meta", "Node metadata"],
  ["zone", "Zone"],
  ["node", "Node"],
]);

/** @param {string} field meta:KEY or node-meta:KEY. @returns {(row: Row) => string | undefined} */
export function metadata_reader(field) {
  const [kind, key] = cut(field, ":");
  return row => {
    const all = kind === "meta" ? row.meta : row.node_meta;
    return Object.hasOwn(all, key) ? all[key] : undefined;
  };
}

/** A filter of an unknown kind matches nothing. @param {string} where @returns {(row: Row) => boolean} */
export function matcher(where) {
  const [kind, value] = cut(where, ":");
  if (!kinds.has(kind)) return () => !where;
  if (kind === "tag") return row => row.tags.includes(value);
  if (kind === "zone" || kind === "node") return row => row[kind] === value;
  const [field, wanted] = cut(where, "=");
  const read = metadata_reader(field);
  return row => read(row) === wanted;
}

/** @param {string} where @returns {[kind: string, value: string]} */
export function described(where) {
  const [kind, value] = cut(where, ":");
  const name = kinds.get(kind);
  return name ? [name, value] : ["Unknown filter", where];
}
