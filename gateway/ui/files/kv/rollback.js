// Returning a key or folder to an earlier state, after a preview.
import {part} from "../core/api.js";
import {notify} from "../core/dialogs.js";
import {user_text} from "../core/dom.js";
import {datacenter} from "../core/route.js";
import {Plan} from "./plan.js";

/** @param {string} name */
export const is_folder = name => name === "" || name.endsWith("/");

/** The query parameter that selects a key or folder. @param {string} name */
export const scope_of = name => `${is_folder(name) ? "prefix" : "key"}=${part(name)}`;

/**
 * @param {string} name @param {number} index @param {import("../core/frame.js").Frame} frame
 * @param {boolean} [is_undo] Undoes only the change at that index.
 */
export async function roll_back(name, index, frame, is_undo = false) {
  const unchanged = is_undo ? `Change ${index} has nothing left to undo.` : `Nothing differs from index ${index}.`;
  const plan = new Plan(`kv-history/rollback?${scope_of(name)}&${is_undo ? "change" : "to"}=${index}`, {}, unchanged);
  await plan.dry_run();
  if (frame.closed) return;
  if (plan.is_empty) return notify(unchanged);
  const where = [user_text(name || "all keys"), ` in ${datacenter()}`];
  const text = is_undo
    ? [`Undo what change ${index} did to `, where, ". Other keys stay as they are."]
    : ["Return ", where, ` to the state at index ${index}.`];
  const [title, action] = is_undo ? [`Undo change ${index}?`, "Undo"] : [`Roll back to index ${index}?`, "Roll back"];
  await plan.confirm(title, text, {action, danger: true, done: "Rolled back"});
}
