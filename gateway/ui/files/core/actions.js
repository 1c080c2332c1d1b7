// Buttons that change something: disabled, with the reason, without a leader or without permission.
import {query} from "./api.js";
import {acls_enabled} from "./config.js";
import {notify_error} from "./dialogs.js";
import {h} from "./dom.js";
import {cluster, cluster_status} from "./live.js";
import {here} from "./route.js";
import {session, token} from "./session.js";

/** @typedef {{resource: string, segment?: string, access?: string}} Permission `access` defaults to write. */

/** @type {Map<string, {answer: Promise<boolean>, allowed?: boolean}>} */
const permissions = new Map();
/** @type {{question: object, resolve: (allowed: boolean) => void}[]} */
let batch = [];
const batch_max = 64; // the API's limit

function send_batch() {
  for (let i = 0; i < batch.length; i += batch_max) {
    const some = batch.slice(i, i + batch_max);
    query(
      "internal/acl/authorize",
      some.map(each => each.question),
    ).then(
      answers => some.forEach((each, at) => each.resolve(answers[at].Allow)),
      // The servers decide in the end. Only an unknown token is certain to be refused.
      error => some.forEach(each => each.resolve(error.status !== 403)),
    );
  }
  batch = [];
}

/** @param {Permission} permission */
const key_of = ({resource, segment = "", access = "write"}) => JSON.stringify([resource, segment, access]);

/** @param {string} key */
function look_up(key) {
  const known = permissions.get(here.dc + key);
  if (known) return known;
  const [Resource, Segment, Access] = JSON.parse(key);
  if (batch.length === 0) queueMicrotask(send_batch);
  /** @type {{answer: Promise<boolean>, allowed?: boolean}} */
  const entry = {answer: new Promise(resolve => batch.push({question: {Resource, Segment, Access}, resolve}))};
  entry.answer.then(allowed => {
    entry.allowed = allowed;
    update_actions();
  });
  permissions.set(here.dc + key, entry);
  return entry;
}

/** Whether the session's token has a permission in the selected datacenter. @param {Permission} permission */
export const may = async permission => !acls_enabled || look_up(key_of(permission)).answer;

/** What to tell a user who lacks a permission. @param {Permission} permission */
export function refusal({resource, segment = "", access = "write"}) {
  const rule = `${resource}:${access}${segment && ` on "${segment}"`}`;
  return token() ? `Your token lacks ${rule}.` : `Log in with a token that has ${rule}.`;
}

/** For a dialog's `submit`, where the permission depends on what was entered. @param {Permission} permission */
export async function require_permission(permission) {
  if (!(await may(permission))) throw new Error(refusal(permission));
}

/** Why nothing can be written now; empty if it can. */
export function write_obstacle() {
  const status = cluster_status();
  if (!status || status.leader) return "";
  if (status.agent_down) return "The agent does not respond.";
  return status.error ? "The servers cannot be reached." : "The datacenter has no leader.";
}

/** @param {HTMLButtonElement} element */
function update(element) {
  const {needs, unavailable, acts} = element.dataset;
  let reason = unavailable || (acts === "local" && !cluster_status()?.agent_down ? "" : write_obstacle());
  if (!reason && needs && acls_enabled && look_up(needs).allowed === false) {
    const [resource, segment, access] = JSON.parse(needs);
    reason = refusal({resource, segment, access});
  }
  element.disabled = Boolean(reason);
  if (reason) element.title = reason;
  else element.removeAttribute("title");
}

function update_actions() {
  for (const each of document.querySelectorAll("button[data-acts]")) update(/** @type {HTMLButtonElement} */ (each));
}

/** Asks again: policies may have changed. */
export function forget_permissions() {
  permissions.clear();
}

/**
 * @typedef {object} ActionOptions
 * @property {Permission} [needs]
 * @property {string} [unavailable] Disables the button for this reason.
 * @property {boolean} [local] The agent does it by itself, also without a leader.
 * @property {string} [class] "primary" or "danger".
 */

/**
 * What `run` throws is shown as an error. A second click is ignored while it runs.
 * @param {string} label @param {() => unknown} run @param {ActionOptions} [options]
 */
export function action(label, run, options = {}) {
  let is_running = false;
  const onclick = async () => {
    if (is_running) return;
    is_running = true;
    try {
      await run();
    } catch (error) {
      notify_error(error);
    }
    is_running = false;
  };
  const element = h(
    "button",
    {
      type: "button",
      class: options.class,
      "data-acts": options.local ? "local" : "leader",
      "data-needs": options.needs && key_of(options.needs),
      "data-unavailable": options.unavailable,
      onclick,
    },
    label,
  );
  update(element);
  return element;
}

cluster.addEventListener("status", update_actions);
session.addEventListener("change", forget_permissions);
