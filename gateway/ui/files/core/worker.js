// The one worker of all tabs: it runs their blocking queries and polls the agent's status. A browser opens six
// connections to an agent for all tabs together, so equal queries are sent once, and at most four block at a time.
// Results go to the tabs as text, which they read faster than cloned objects.
import {ApiError, message_of, meta_of, send, with_query} from "./http.js";
import {merged, shapes} from "./shapes.js";

/** @typedef {{postMessage(message: unknown): void, onmessage: ((event: MessageEvent) => void) | null}} Port */

const blocking_max = 4;
const rows_per_piece = 1000;
const turn_ms = 500; // then a blocked query makes room for another
const wait_seconds = 55;

/** @param {number} ms */
const pause = ms => new Promise(resolve => setTimeout(resolve, ms));

// -- Connection slots --

/** @typedef {{since: number, abort: AbortController}} Slot */
/** @type {Set<Slot>} */
const slots = new Set();
/** @type {((slot: Slot) => void)[]} */
const queue = [];

function new_slot() {
  const slot = {since: Date.now(), abort: new AbortController()};
  slots.add(slot);
  return slot;
}

/** @returns {Promise<Slot>} */
function take_slot() {
  return new Promise(resolve => (slots.size < blocking_max ? resolve(new_slot()) : queue.push(resolve)));
}

/** @param {Slot} slot */
function release_slot(slot) {
  slots.delete(slot);
  queue.shift()?.(new_slot());
}

setInterval(() => {
  for (const slot of [...slots].slice(0, queue.length)) if (Date.now() - slot.since >= turn_ms) slot.abort.abort();
}, turn_ms / 2);

// -- Queries --

/** @type {Map<string, Query>} */
const queries = new Map();

class Query {
  /** @param {string} url @param {string} token */
  constructor(url, token) {
    this.url = url;
    this.token = token;
    /** @type {Map<string, {port: Port, shape?: string}>} */
    this.listeners = new Map();
    this.index = 0;
    /** @type {string | null} The last result, unless `rows` is newer. */
    this.text = null;
    /** @type {any[] | null} */
    this.rows = null;
    /** @type {import("./http.js").Meta | null} */
    this.meta = null;
    /** @type {{failed: string, status: number, reason: string} | null} */
    this.error = null;
    /** @type {Map<string, string[]>} */
    this.shaped = new Map();
    this.abort = new AbortController();
    this.run();
  }

  /** @param {Port} port @param {string} id @param {string} [shape] */
  add(port, id, shape) {
    this.listeners.set(id, {port, shape});
    if (this.error) port.postMessage({id, ...this.error});
    else if (this.meta) this.publish(id, port, shape);
  }

  /** Reads again at once: a blocked query learns neither of a lost leader nor of a new one. */
  refresh() {
    this.index = 0;
    this.abort.abort();
  }

  async run() {
    let failures = 0;
    do {
      const slot = this.index ? await take_slot() : null;
      this.abort = slot?.abort || new AbortController();
      let delay = 0;
      try {
        if (slot && this.listeners.size === 0) return;
        await this.read();
        failures = 0;
        if (!this.index)
          delay = 2000; // the endpoint does not block
        else if (this.text && this.text.length > 1e6) delay = this.text.length / 1000; // at most 1 MB a second
      } catch (error) {
        if (this.abort.signal.aborted) continue;
        this.fail(error);
        delay = Math.min(5000, 500 * 2 ** failures++);
      } finally {
        if (slot) release_slot(slot);
      }
      if (delay) await pause(delay);
    } while (this.listeners.size > 0);
  }

  /** @param {unknown} error */
  fail(error) {
    const {status, reason} = error instanceof ApiError ? error : {status: 0, reason: "none"};
    this.error = {failed: message_of(error), status, reason};
    this.index = 0;
    this.text = this.rows = this.meta = null;
    for (const [id, {port}] of this.listeners) port.postMessage({id, ...this.error});
  }

  // Always a stale read: it needs no leader, and its headers say when it is behind.
  async read() {
    // The age of a disconnected peer's data, and whether a server has caught up, change without the index.
    const wait = this.meta?.stale || this.url.includes("peer=") ? 3 : wait_seconds;
    const url = with_query(this.url, this.index ? `stale&index=${this.index}&wait=${wait}s` : "stale");
    const timeout = AbortSignal.timeout((this.index ? wait + 15 : 30) * 1000);
    const signal = AbortSignal.any([this.abort.signal, timeout]);
    const {response, text} = await send(url, {signal, token: this.token});
    const before = this.meta;
    const meta = meta_of(response, this.token);
    const is_delta = response.headers.has("X-Troupe-Changed-Since");
    if (is_delta && before?.filtered) meta.filtered = true;
    const has_new_meta =
      before?.filtered !== meta.filtered || before.stale !== meta.stale || before.peer_age !== meta.peer_age;
    const body = response.status === 404 ? "null" : text || "null";
    this.meta = meta;
    this.error = null;
    this.index = meta.index < this.index ? 0 : meta.index;
    if (is_delta) return this.apply(JSON.parse(body), has_new_meta);
    if (body === this.text && !has_new_meta) return;
    this.rows = JSON.parse(body); // a tab must never receive what is not JSON
    this.text = body;
    this.shaped.clear();
    for (const [id, {port, shape}] of this.listeners) this.publish(id, port, shape);
    this.rows = null; // the text is smaller
  }

  /** @param {any[]} changed The rows that differ from the last result. @param {boolean} has_new_meta */
  apply(changed, has_new_meta) {
    if (changed.length === 0 && !has_new_meta) return;
    this.rows = merged(this.rows || JSON.parse(this.text || "[]"), changed, "Name");
    this.text = null;
    this.shaped.clear();
    for (const [id, {port, shape}] of this.listeners) {
      if (shape === "services")
        port.postMessage({id, changed: JSON.stringify(shapes[shape](changed)), meta: this.meta});
      else this.publish(id, port, shape);
    }
  }

  /** Long lists go in pieces, so that a tab responds to its user between them.
   * @param {string} id @param {Port} port @param {string} [shape] */
  publish(id, port, shape) {
    const pieces = shape ? this.pieces(shape) : [this.text ?? JSON.stringify(this.rows)];
    pieces.forEach((text, i) => port.postMessage({id, text, left: pieces.length - i - 1, meta: this.meta}));
  }

  /** @param {string} shape */
  pieces(shape) {
    let pieces = this.shaped.get(shape);
    if (pieces) return pieces;
    const rows = shapes[shape](this.rows || JSON.parse(this.text || "[]") || []);
    pieces = [];
    for (let i = 0; i === 0 || i < rows.length; i += rows_per_piece)
      pieces.push(JSON.stringify(rows.slice(i, i + rows_per_piece)));
    this.shaped.set(shape, pieces);
    return pieces;
  }
}

// -- The status of the agent and of each selected datacenter --

/** @type {Map<Port, {url: string, queries: Map<string, string>}>} The visible tabs. */
const tabs = new Map();
/** @type {Map<string, import("./live.js").Status | null>} By URL, while it is polled. */
const statuses = new Map();

/** @param {string} url @returns {Promise<{leader: string, error: string, agent_down: boolean}>} */
async function read_status(url) {
  try {
    const {text} = await send(url, {signal: AbortSignal.timeout(4000)});
    return {leader: JSON.parse(text), error: "", agent_down: false};
  } catch (error) {
    // An agent that cannot reach the servers still serves its files.
    const agent_down = await fetch(import.meta.url, {
      method: "HEAD",
      cache: "no-store",
      signal: AbortSignal.timeout(4000),
    }).then(
      response => !response.ok,
      () => true,
    );
    return {leader: "", error: message_of(error), agent_down};
  }
}

/** @param {string} url @param {string} dc */
async function poll_status(url, dc) {
  const interested = () => [...tabs].filter(([, tab]) => tab.url === url).map(([port]) => port);
  statuses.set(url, null);
  let reached = Date.now();
  while (interested().length > 0) {
    const found = await read_status(url);
    if (!found.error) reached = Date.now();
    const before = statuses.get(url);
    const status = {...found, dc, reached};
    statuses.set(url, status);
    if (before && before.leader !== status.leader) for (const query of queries.values()) query.refresh();
    for (const port of interested()) port.postMessage({beat: status});
    await pause(1000);
  }
  statuses.delete(url);
}

// -- Tabs --

/** @param {Map<string, string>} own A tab's queries. @param {string} id */
function drop(own, id) {
  const key = own.get(id) || "";
  const query = queries.get(key);
  own.delete(id);
  query?.listeners.delete(id);
  if (query?.listeners.size !== 0) return;
  queries.delete(key);
  query.abort.abort();
}

/** @param {Port} port @param {any} message */
function receive(port, message) {
  const tab = tabs.get(port) || {url: "", queries: new Map()};
  tabs.set(port, tab);
  if (message.watch) {
    drop(tab.queries, message.watch);
    const key = JSON.stringify([message.url, message.token]);
    const query = queries.get(key) || new Query(message.url, message.token);
    queries.set(key, query);
    query.add(port, message.watch, message.shape);
    tab.queries.set(message.watch, key);
  } else if (message.drop) {
    drop(tab.queries, message.drop);
  } else if (message.status_url) {
    tab.url = message.status_url;
    if (!statuses.has(tab.url)) poll_status(tab.url, message.dc);
    else if (statuses.get(tab.url)) port.postMessage({beat: statuses.get(tab.url)});
  } else if (message.leave) {
    for (const id of [...tab.queries.keys()]) drop(tab.queries, id);
    tabs.delete(port);
  }
}

/** @param {Port} port */
function connect(port) {
  port.onmessage = event => receive(port, event.data);
}

const scope = /** @type {any} */ (self);
if ("onconnect" in scope) scope.onconnect = (/** @type {MessageEvent} */ event) => connect(event.ports[0]);
else connect(scope); // without shared workers, each tab has its own
