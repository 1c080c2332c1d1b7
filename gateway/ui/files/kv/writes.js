// Writes to one key that keep its flags, lock and expiry. Each returns false if the key has changed since it was read.
import {ApiError, has_reason, key_path, part, write} from "../core/api.js";
import {send} from "../core/http.js";
import {url_of} from "../core/live.js";
import {key_field} from "../core/names.js";
import {from_base64, to_base64} from "./value.js";

/**
 * @typedef {object} Entry
 * @property {string | null} Value
 * @property {number | bigint} Flags
 * @property {number} ModifyIndex
 * @property {string} [Session]
 * @property {string} [ExpiresAt]
 */

const clock_tolerance_ms = 2000;
const ttl_min_ms = 1000;

/** Every write sets the TTL anew, so it is what remains, by the agent's clock. @param {string} [expires_at] */
async function remaining_ttl(expires_at) {
  if (!expires_at) return undefined;
  const {response} = await send(url_of("status/leader?stale", ""), {signal: AbortSignal.timeout(10000)});
  const skew = Date.parse(response.headers.get("Date") ?? "") + 500 - Date.now(); // the header has whole seconds
  const now = Date.now() + (Math.abs(skew) > clock_tolerance_ms ? skew : 0);
  return `${Math.max(Date.parse(expires_at) - now, ttl_min_ms)}ms`;
}

/** @param {string} [expires_at] */
const ttl_parameter = async expires_at => (expires_at ? `&ttl=${await remaining_ttl(expires_at)}` : "");

/** In Base64, the largest values do not fit into a transaction. @param {unknown} error */
const is_too_large = error => error instanceof ApiError && error.status === 413;

/**
 * The KV endpoint cannot combine a lock operation with check-and-set.
 * @param {string} key @param {Entry} entry @param {object} operation
 * @param {string} dc
 */
async function transact(key, entry, operation, dc) {
  const operations = [
    {KV: {Verb: "check-index", ...key_field(key), Index: entry.ModifyIndex}},
    {KV: {...key_field(key), Session: entry.Session, TTL: await remaining_ttl(entry.ExpiresAt), ...operation}},
  ];
  return write("PUT", "txn", operations, {dc}).then(
    () => true,
    error => {
      if (error instanceof ApiError && error.status === 409 && error.reason !== "permission_denied") return false;
      throw error;
    },
  );
}

/**
 * @param {string} key
 * @param {Entry | null} entry The version to replace.
 * @param {{bytes: Uint8Array, flags: number | bigint, expires_at?: string}} value
 * @param {string} dc
 * @returns {Promise<boolean>}
 */
export async function put_key(key, entry, {bytes, flags, expires_at = entry?.ExpiresAt}, dc) {
  if (entry?.Session) {
    try {
      // A plain write keeps the holder, but resets LockIndex.
      return await transact(key, entry, {Verb: "lock", Value: to_base64(bytes), Flags: flags}, dc);
    } catch (error) {
      if (!is_too_large(error)) throw error;
    }
  }
  const query = `cas=${entry?.ModifyIndex ?? 0}&flags=${flags}${await ttl_parameter(expires_at)}`;
  return write("PUT", `kv/${key_path(key)}?${query}`, bytes, {dc});
}

/**
 * Only an apply records a message. It has no check-and-set, but its digest covers the ModifyIndex that the dry run saw.
 * It refuses a locked key.
 * @param {string} key
 * @param {Entry | null} entry The version to replace.
 * @param {{bytes: Uint8Array, flags: number | bigint} | null} value Null deletes the key.
 * @param {string} Message
 * @param {string} dc
 */
export async function apply_key(key, entry, value, Message, dc) {
  const path = `kv-apply?key=${part(key)}`;
  const wanted = value
    ? {Value: to_base64(value.bytes), Flags: value.flags, ExpiresAt: entry?.ExpiresAt}
    : {Delete: true};
  const body = {Entries: [{...key_field(key), ...wanted}], Message};
  const {Digest, Differences} = await write("PUT", `${path}&dry-run`, body, {dc, dry_run: true});
  const [planned] = Differences ?? [];
  if (!planned || (planned.ModifyIndex ?? 0) !== (entry?.ModifyIndex ?? 0)) return false;
  if (value && !planned.After) return false; // it has just expired
  try {
    await write("PUT", path, {...body, Digest}, {dc});
    return true;
  } catch (error) {
    if (has_reason(error, "concurrent_change")) return false;
    throw error;
  }
}

/** @param {string} key @param {Entry} entry @param {string} dc @returns {Promise<boolean>} */
export const delete_key = (key, entry, dc) =>
  write("DELETE", `kv/${key_path(key)}?cas=${entry.ModifyIndex}`, undefined, {dc});

/** @param {string} key @param {Entry} entry @param {string} dc */
export async function release_lock(key, entry, dc) {
  try {
    return await transact(key, entry, {Verb: "unlock", Value: entry.Value, Flags: entry.Flags}, dc);
  } catch (error) {
    if (!is_too_large(error)) throw error;
  }
  const query = `release=${entry.Session}&flags=${entry.Flags}${await ttl_parameter(entry.ExpiresAt)}`;
  return write("PUT", `kv/${key_path(key)}?${query}`, from_base64(entry.Value), {dc});
}

/**
 * Puts `before` back in place of `after`.
 * @param {string} key
 * @param {Entry | null} before
 * @param {Entry | null} after
 * @param {string} dc
 */
export function restore_key(key, before, after, dc) {
  if (!before) return after ? delete_key(key, after, dc) : Promise.resolve(true);
  return put_key(key, after, {bytes: from_base64(before.Value), flags: before.Flags, expires_at: before.ExpiresAt}, dc);
}
