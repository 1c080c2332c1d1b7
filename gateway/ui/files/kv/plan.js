// The differences between two states of keys, and the apply or rollback that is confirmed on them.
import {has_reason, write} from "../core/api.js";
import {dialog, notify} from "../core/dialogs.js";
import {button, field, fill, h, note, plural, tag, user_text} from "../core/dom.js";
import {key_of} from "../core/names.js";
import {here} from "../core/route.js";
import {at} from "../core/times.js";
import {diff} from "../editor/diff.js";
import {as_hex, as_text, from_base64} from "./value.js";

/** @typedef {{Value: string | null, Flags: number | bigint, ExpiresAt?: string, Unknown?: string}} Value */
/** @typedef {{Key: string, KeyBytes?: string}} Named */
/** @typedef {Named & {Before: Value | null, After: Value | null, ReplicaOf?: string}} Difference */
/** @typedef {Named & {Reason: string}} Skipped */

const keys_per_page = 100;
const expanded_max = 5; // other diffs are computed when they are opened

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
  const [old_expiry, new_expiry] = [Before, After].map(each => at(each?.ExpiresAt) || "never");
  return [
    After && old_expiry !== new_expiry && note(`Expires: ${Before ? `${old_expiry} → ` : ""}${new_expiry}`),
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

/** @param {HTMLInputElement} input */
export const message_field = input => h("div", {class: "spaced"}, field("Message (optional)", input));

/** A dry run of an apply or rollback. Confirming it writes exactly that. */
export class Plan {
  dc = here.dc;
  preview = h("div");
  /** Nothing would be written or skipped. */
  is_empty = false;
  #is_tracked = false;
  #reviewed = {Digest: "", Force: false};

  /** @param {string} path @param {object} body @param {string} unchanged What to say if nothing differs. */
  constructor(path, body, unchanged) {
    this.path = path;
    this.body = body;
    this.unchanged = unchanged;
  }

  /** @returns {Promise<void>} */
  async dry_run(Force = false) {
    try {
      const planned = await write("PUT", `${this.path}&dry-run`, {...this.body, Force}, {dc: this.dc, dry_run: true});
      const [differences, skipped] = [planned.Differences ?? [], planned.Skipped ?? []];
      fill(
        this.preview,
        Force && h("p", {class: "callout error"}, "This deletes every key in the folder."),
        plan_warnings(differences, skipped),
        !planned.Tracked && h("p", {class: "callout warning-note"}, "Keys that are not tracked have no Undo."),
        differences.length > 0 ? difference_list(differences) : note(this.unchanged),
      );
      this.is_empty = differences.length + skipped.length === 0;
      this.#is_tracked = planned.Tracked;
      this.#reviewed = {Digest: planned.Digest, Force};
    } catch (error) {
      if (Force || !has_reason(error, "would_empty_prefix")) throw error;
      return this.dry_run(true);
    }
  }

  /**
   * @param {string} title @param {import("../core/dom.js").Child} text
   * @param {{action: string, danger: boolean, done: string}} options `done` begins the notice of success.
   * @returns {Promise<boolean>} False if cancelled.
   */
  confirm(title, text, {action, danger, done}) {
    const message = h("input", {autocomplete: "off"});
    const submit = async () => {
      try {
        const body = {...this.body, ...this.#reviewed, Message: message.value};
        const {Index, Differences} = await write("PUT", this.path, body, {dc: this.dc});
        notify(Index ? `${done} ${plural(Differences.length, "key")} at index ${Index}` : this.unchanged);
      } catch (error) {
        if (!has_reason(error, "concurrent_change")) throw error;
        await this.dry_run();
        throw new Error("Nothing was written: someone else has changed these keys. Review the new preview above.");
      }
    };
    const content = [h("p", {}, text), this.preview, this.#is_tracked && message_field(message)];
    return dialog(title, content, {action, danger, wide: true, submit});
  }
}
