// The differences between two states of keys, and the rollback that is confirmed on them.
import {has_reason, part, write} from "../core/api.js";
import {dialog, notify} from "../core/dialogs.js";
import {button, field, fill, h, note, plural, tag, user_text} from "../core/dom.js";
import {key_of} from "../core/names.js";
import {datacenter, here} from "../core/route.js";
import {diff} from "../editor/diff.js";
import {as_hex, as_text, from_base64} from "./value.js";

/** @typedef {{Value: string | null, Flags: number | bigint, Unknown?: string}} Value */
/** @typedef {{Key: string, KeyBytes?: string}} Named */
/** @typedef {Named & {Before: Value | null, After: Value | null, ReplicaOf?: string}} Difference */
/** @typedef {Named & {Reason: string}} Skipped */

const keys_per_page = 100;
const expanded_max = 5; // other diffs are computed when they are opened

/** @param {string} name */
export const is_folder = name => name === "" || name.endsWith("/");

/** The query parameter that selects a key or folder. @param {string} name */
export const scope_of = name => `${is_folder(name) ? "prefix" : "key"}=${part(name)}`;

/** @param {Difference} difference */
const action_of = ({Before, After}) => (!Before ? "created" : After ? "updated" : "deleted");

/** @param {string} reason */
const skip_text = reason => (reason === "held" ? "held by a session" : "purged from the history");

/** @param {Difference} difference */
function value_diff({Before, After}) {
  const unknown = Before?.Unknown ?? After?.Unknown;
  if (unknown) return [note(`A value is unknown: ${skip_text(unknown)}.`)];
  const values = [Before, After].map(each => from_base64(each?.Value));
  const texts = values.map(as_text);
  const is_binary = texts.includes(null);
  const [before, after] = is_binary ? values.map(as_hex) : texts.map(String);
  const [old_flags, new_flags] = [Before, After].map(each => String(each?.Flags ?? 0));
  return [
    old_flags !== new_flags && note(`Flags: ${old_flags} → ${new_flags}`),
    is_binary && note("Binary data, in hexadecimal."),
    Before && After && before === after ? note("The value is unchanged.") : diff(before, after),
  ];
}

/** @param {Difference} difference @param {number} position */
function difference_details(difference, position) {
  const open = position < expanded_max;
  const body = h("div", {}, open && value_diff(difference));
  const ontoggle = () => body.hasChildNodes() || fill(body, value_diff(difference));
  const summary = h("summary", {}, tag(action_of(difference)), user_text(key_of(difference)));
  return h("details", {open, ontoggle}, summary, body);
}

/** @param {Difference[]} differences Not empty. */
export function difference_list(differences) {
  const list = h("div", {class: "differences"});
  const show_page = () => {
    const start = list.childElementCount;
    list.append(
      ...differences.slice(start, start + keys_per_page).map((each, i) => difference_details(each, start + i)),
    );
    more.hidden = list.childElementCount === differences.length;
    if (start > 0) list.children[start].querySelector("summary")?.focus();
  };
  const more = button("Show more keys", show_page);
  show_page();
  const counts = ["created", "updated", "deleted"].map(
    action => `${differences.filter(each => action_of(each) === action).length} ${action}`,
  );
  return [h("p", {}, `${plural(differences.length, "key")}: ${counts.join(", ")}.`), list, more];
}

/** @param {Difference[]} differences @param {Skipped[]} skipped */
function plan_warnings(differences, skipped) {
  const source = differences.find(each => each.ReplicaOf)?.ReplicaOf;
  const shown = skipped.slice(0, expanded_max);
  const texts = [
    source && ["Keys that are replicated from ", user_text(source), " may stop following it."],
    ...shown.map(each => [user_text(key_of(each)), ` is left alone: ${skip_text(each.Reason)}.`]),
    skipped.length > shown.length && `So are ${plural(skipped.length - shown.length, "more key")}.`,
  ];
  return texts.map(text => text && h("p", {class: "callout warning-note"}, text));
}

/**
 * Shows a dry run, and on confirmation writes exactly that.
 * @param {string} name @param {number} index @param {import("../core/frame.js").Frame} frame
 * @param {boolean} [is_undo] Undoes only the change at that index.
 */
export async function roll_back(name, index, frame, is_undo = false) {
  const {dc} = here;
  const path = `kv-history/rollback?${scope_of(name)}&${is_undo ? "change" : "to"}=${index}`;
  const preview = h("div");
  const message = h("input", {autocomplete: "off"});
  const unchanged = is_undo ? `Change ${index} has nothing left to undo.` : `Nothing differs from index ${index}.`;

  /** @param {boolean} force @returns {Promise<{Digest: string, Force: boolean, is_empty: boolean}>} */
  async function dry_run(force = false) {
    try {
      const planned = await write("PUT", `${path}&dry-run`, {Force: force}, {dc, dry_run: true});
      const {Digest, Differences, Skipped} = planned;
      const is_empty = !Differences?.length;
      const warning = force && h("p", {class: "callout error"}, "This deletes every key in the folder.");
      const others = plan_warnings(Differences ?? [], Skipped ?? []);
      fill(preview, warning, others, is_empty ? note(unchanged) : difference_list(Differences));
      return {Digest, Force: force, is_empty: is_empty && !Skipped};
    } catch (error) {
      if (force || !has_reason(error, "would_empty_prefix")) throw error;
      return dry_run(true);
    }
  }

  let plan = await dry_run();
  if (frame.closed) return;
  if (plan.is_empty) return notify(unchanged);
  const submit = async () => {
    try {
      const done = await write("PUT", path, {Digest: plan.Digest, Force: plan.Force, Message: message.value}, {dc});
      notify(done.Index ? `Rolled back ${plural(done.Differences.length, "key")} at index ${done.Index}` : unchanged);
    } catch (error) {
      if (!has_reason(error, "concurrent_change")) throw error;
      plan = await dry_run();
      throw new Error("Nothing was written: someone else has changed these keys. Review the new preview above.");
    }
  };
  const goal = is_undo ? `before change ${index}, only for its keys` : `at index ${index}`;
  const content = [
    h("p", {}, "Return ", user_text(name || "all keys"), ` in ${datacenter()} to the state ${goal}.`),
    preview,
    h("div", {class: "spaced"}, field("Message (optional)", message)),
  ];
  const [title, action] = is_undo ? [`Undo change ${index}?`, "Undo"] : [`Roll back to index ${index}?`, "Roll back"];
  await dialog(title, content, {action, danger: true, wide: true, submit});
}
