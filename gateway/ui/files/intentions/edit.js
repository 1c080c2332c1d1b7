// Turns a change of one intention into a write that keeps the rest of its service-intentions entry.
import {part} from "../core/api.js";

/** @typedef {{source: string, destination: string, peer: string}} Pair */
/**
 * @typedef {object} Write
 * @property {"PUT" | "POST" | "DELETE"} method
 * @property {string} path
 * @property {object} [body]
 * @property {string} [warning]
 */

/** @param {any} entry @param {Pair} pair */
export const find_source = (entry, {source, peer}) =>
  entry?.Sources?.find((/** @type {any} */ each) => each.Name === source && (each.Peer ?? "") === peer);

/**
 * Only the legacy API keeps the IDs and metadata of the intentions that it has created. It has no check-and-set.
 * @param {any} entry @param {any} before @param {any} after
 * @returns {Write}
 */
function legacy_write(entry, before, after) {
  const path = `connect/intentions${before ? `/${part(before.LegacyID)}` : ""}`;
  if (!after) return {method: "DELETE", path};
  const {Name: SourceName, Action, Description, LegacyMeta: Meta} = after;
  return {
    method: before ? "PUT" : "POST",
    path,
    body: {SourceName, DestinationName: entry.Name, Action, Description, Meta},
  };
}

/**
 * @param {any} entry Null if the destination has none.
 * @param {Pair} pair
 * @param {{Action?: string, Permissions?: object[], Description: string} | null} fields Null to delete the intention.
 * @returns {Write}
 */
export function plan_write(entry, pair, fields) {
  const before = find_source(entry, pair);
  const after = fields && {...before, Name: pair.source, Peer: pair.peer || undefined, ...fields};
  /** @type {any[]} */
  const stored = entry?.Sources ?? [];
  const is_legacy = stored.some(each => each.LegacyID);
  if (is_legacy && !after?.Permissions && !after?.Peer) return legacy_write(entry, before, after);
  const sources = (before ? stored.map(each => (each === before ? after : each)) : [...stored, after]).filter(Boolean);
  const cas = `cas=${entry?.ModifyIndex ?? 0}`;
  if (sources.length === 0) {
    const extras = [entry.JWT && "JWT requirement", entry.Meta && "metadata"].filter(Boolean).join(" and ");
    const warning =
      extras && `It is the destination's last intention, so its config entry is deleted too, with its ${extras}.`;
    return {method: "DELETE", path: `config/service-intentions/${part(entry.Name)}?${cas}`, warning};
  }
  if (sources.some(each => Object.keys(each.LegacyMeta ?? {}).length > 0))
    throw new Error(
      "intentions of this destination have metadata of the legacy API, which permissions and peers cannot be " +
        "combined with. Remove the Legacy fields from its service-intentions entry first.",
    );
  const Sources = sources.map(each =>
    Object.fromEntries(Object.entries(each).filter(([name]) => !name.startsWith("Legacy"))),
  );
  return {
    method: "PUT",
    path: `config?${cas}`,
    body: {Kind: "service-intentions", Name: pair.destination, ...entry, Sources},
    warning: is_legacy
      ? "This destination's intentions lose their IDs, and the legacy API can no longer edit them."
      : "",
  };
}
