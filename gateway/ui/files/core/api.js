// Single requests. They go to the selected datacenter, carry the session's token, and keep 64-bit integers.
import {ApiError, has_reason, meta_of, send, with_query} from "./http.js";
import {parse_json, stringify_json} from "./json.js";
import {cluster, cluster_status, url_of} from "./live.js";
import {encoded} from "./names.js";
import {here} from "./route.js";
import {note_error, token} from "./session.js";

export {ApiError, has_reason, message_of} from "./http.js";

/**
 * @typedef {object} Options
 * @property {string} [dc] Instead of the selected datacenter; empty for the agent's own.
 * @property {string} [token] Instead of the session's.
 * @property {boolean} [stale] A stale read, even if there is a leader.
 * @property {boolean} [leader] Never a stale read: for the read before a write.
 * @property {boolean} [dry_run] The write changes nothing, so a lost response leaves no doubt.
 * @property {number} [timeout_ms]
 */

/** A path segment or query value. */
export const part = encoded;

/** @param {string} key A key of the KV store, as a path. */
export const key_path = key => key.split("/").map(part).join("/");

/** @param {string} path @param {Options} options @param {RequestInit} init */
async function request(path, options, init) {
  const secret = options.token ?? token();
  const timeout = AbortSignal.timeout(options.timeout_ms ?? 30000);
  const signal = init.signal ? AbortSignal.any([init.signal, timeout]) : timeout;
  try {
    const {response, text} = await send(url_of(path, options.dc ?? here.dc), {...init, signal, token: secret});
    const is_json = response.ok || response.status === 429;
    const body = is_json && text && response.headers.get("Content-Type")?.includes("json") ? parse_json(text) : null;
    return {body, text, status: response.status, ...meta_of(response, secret)};
  } catch (error) {
    if (error instanceof ApiError && options.token === undefined) note_error(error.reason);
    throw error;
  }
}

/**
 * Reads from the leader while one is known, and otherwise from any server: a request that waits for a leader would
 * occupy one of the browser's six connections.
 * @param {string} path @param {Options} options @param {RequestInit} init
 */
async function read_available(path, options, init) {
  const fixed = {...options, dc: options.dc ?? here.dc};
  if (options.leader) return request(path, fixed, init);
  if (!options.stale && fixed.dc === here.dc && cluster_status()?.leader) {
    const lost = new AbortController();
    const check = () => cluster_status()?.leader || lost.abort();
    cluster.addEventListener("status", check);
    try {
      return await request(path, fixed, {...init, signal: lost.signal});
    } catch (error) {
      const no_leader = has_reason(error, "no_leader", "state_incomplete", "state_outdated", "state_behind");
      if (!lost.signal.aborted && !no_leader) throw error;
    } finally {
      cluster.removeEventListener("status", check);
    }
  }
  return request(with_query(path, "stale"), fixed, init);
}

/**
 * GET, with the result's flags. `body` is null for what does not exist. Throws ApiError.
 * @param {string} path Below /v1/.
 * @param {Options} [options]
 * @returns {Promise<{body: any, text: string} & import("./http.js").Meta>}
 */
export const read = (path, options = {}) => read_available(path, options, {});

/** GET, for the body alone. @param {string} path @param {Options} [options] @returns {Promise<any>} */
export const get = async (path, options) => (await read(path, options)).body;

/** A POST that changes nothing. @param {string} path @param {unknown} body @param {Options} [options] */
export const query = async (path, body, options = {}) =>
  (await read_available(path, options, {method: "POST", body: stringify_json(body)})).body;

/**
 * Throws ApiError, also for 404. A failed check-and-set returns false, as the API does.
 * @param {"PUT" | "POST" | "DELETE"} method
 * @param {string} path Below /v1/.
 * @param {unknown} [body] A string or Uint8Array is sent as it is, anything else as JSON.
 * @param {Options} [options]
 * @returns {Promise<any>} The response's JSON, or null.
 */
export async function write(method, path, body, options = {}) {
  const is_raw = body === undefined || typeof body === "string" || body instanceof Uint8Array;
  const sent = /** @type {BodyInit | undefined} */ (is_raw ? body : stringify_json(body));
  const result = await request(path, options, {method, body: sent}).catch(error => {
    const is_in_doubt = error.status === 0 && !options.dry_run;
    throw is_in_doubt ? new ApiError(0, `${error.message} The change may or may not have been made.`) : error;
  });
  if (result.status === 404) throw new ApiError(404, result.text);
  return result.body;
}
