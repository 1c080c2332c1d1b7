// One key: its value and flags in the editor, its latest change, its lock, and undo.
import {action} from "../core/actions.js";
import {get, key_path, part} from "../core/api.js";
import {confirm, notify, notify_error} from "../core/dialogs.js";
import {fill, h, link, redraw, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {at} from "../core/times.js";
import {select_field, text_field} from "../editor/controls.js";
import {Draft} from "../editor/draft.js";
import {Editor, language_names} from "../editor/editor.js";
import {heading} from "../editor/page.js";
import {find_problem} from "../editor/syntax.js";
import {LatestChange} from "./change.js";
import {message_field} from "./plan.js";
import {as_hex, as_text, from_base64, to_base64, to_bytes} from "./value.js";
import {apply_key, delete_key, put_key, release_lock, restore_key} from "./writes.js";

/** @typedef {import("./writes.js").Entry} Entry */
/** @typedef {import("../editor/syntax.js").Language} Language */

/** @param {string} key @returns {[string, string][]} */
function folders_of(key) {
  const names = key.split("/").slice(0, -1);
  const folder = (/** @type {number} */ i) => place("keys", `${names.slice(0, i + 1).join("/")}/`);
  return [
    [place("keys"), "Key/Value"],
    ...names.map((name, i) => /** @type {[string, string]} */ ([folder(i), name || "(empty)"])),
  ];
}

/** @param {string} text */
function parse_flags(text) {
  if (!/^\d*$/.test(text) || BigInt(text) >= 2n ** 64n)
    throw new Error(`Flags must be a whole number from 0 to ${2n ** 64n - 1n}.`);
  return BigInt(text);
}

/** By the key's extension, or else by its content. @param {string} key @param {Uint8Array} bytes @returns {Language} */
function guess_language(key, bytes) {
  const text = as_text(bytes);
  if (text === null) return "hex";
  if (/\.json$/i.test(key)) return "json";
  if (/\.ya?ml$/i.test(key)) return "yaml";
  if (/\.hcl$/i.test(key)) return "hcl";
  return /^\s*[[{]/.test(text) && !find_problem("json", text) ? "json" : "text";
}

/** For the diff. @param {string | number | bigint} flags @param {string} value */
const with_flags = (flags, value) => `Flags: ${String(flags) || 0}\nValue:\n${value}`;

class KeyPage {
  editor = new Editor("Value");
  flags = text_field("Flags", "0");
  format = select_field("Format", Object.entries(language_names), "text");
  /** @type {Language | null} The format that the user has chosen. */
  chosen = null;
  about = h("span", {class: "quiet about"});
  lock = h("div", {});
  undo = h("div", {});
  delete_slot = h("span", {});
  /** It outlasts a save that fails. */
  message = h("input", {autocomplete: "off", autofocus: true});
  /** @type {{index: number, done: Promise<unknown>} | null} The version whose latest change is shown. */
  looked_up = null;
  /** @type {string | undefined} */
  session;
  /** @type {{base64: string | null, is_hex: boolean, text: string}} */
  decoded = {base64: null, is_hex: false, text: ""};

  /** @param {string} key @param {string} dc @param {import("../core/frame.js").Frame} frame */
  constructor(key, dc, frame) {
    this.key = key;
    this.dc = dc;
    this.needs = {resource: "key", segment: key};
    this.latest = new LatestChange(key, frame);
    this.format.select.addEventListener("change", () => this.change_format());
    this.draft = new Draft(frame, {
      noun: "key",
      marker: "Value:",
      needs: this.needs,
      can_create: true,
      editor: this.editor,
      buttons: this.delete_slot,
      toolbar: h("div", {class: "inline toolbar"}, this.format.element, this.flags.element, this.about),
      load: entry => this.load(entry),
      show: entry => this.show(entry),
      text: () => with_flags(this.flags.read().trim(), this.editor.text),
      text_of: entry => with_flags(entry.Flags, this.text_of(entry.Value)),
      check: entry => this.check(entry),
      ask: () => this.ask_for_message(),
      write: entry => this.write(entry, this.value()),
      remove: entry => this.write(entry, null),
      saved: (before, after) => {
        const is_mine = after && (after.Value ?? "") === to_base64(this.written);
        if (is_mine) this.offer_undo("Saved.", before, after);
        else fill(this.undo);
      },
      removed: before => this.offer_undo("Deleted.", before, null),
      read_only: () => (this.flags.input.disabled = true),
    });
    /** @type {Uint8Array} */
    this.written = new Uint8Array();
    this.draft.follow({path: `kv/${key_path(key)}`});
  }

  /** A stored value in the editor's format. It is needed at every keystroke. @param {string | null} base64 */
  text_of(base64) {
    const is_hex = this.editor.language === "hex";
    if (this.decoded.base64 !== base64 || this.decoded.is_hex !== is_hex) {
      const bytes = from_base64(base64);
      this.decoded = {base64, is_hex, text: (is_hex ? null : as_text(bytes)) ?? as_hex(bytes)};
    }
    return this.decoded.text;
  }

  value() {
    this.written = to_bytes(this.editor.language, this.editor.text);
    return {bytes: this.written, flags: parse_flags(this.flags.read().trim())};
  }

  /** History does not record the writes of a locked key, and a rollback refuses it. */
  get is_recorded() {
    return this.latest.is_tracked && !this.session;
  }

  async ask_for_message() {
    await this.looked_up?.done;
    if (this.is_recorded) return message_field(this.message);
    this.message.value = "";
    return null;
  }

  /** @param {Entry | null} entry @param {{bytes: Uint8Array, flags: bigint} | null} value Null deletes the key. */
  async write(entry, value) {
    const {key, dc} = this;
    const message = this.message.value.trim();
    if (!message) return value ? put_key(key, entry, value, dc) : delete_key(key, /** @type {Entry} */ (entry), dc);
    const is_done = await apply_key(key, entry, value, message, dc);
    if (is_done) this.message.value = "";
    return is_done;
  }

  /** @param {Entry | null} entry */
  load(entry) {
    const bytes = from_base64(entry?.Value);
    const text = as_text(bytes);
    const language = text === null ? "hex" : (this.chosen ?? guess_language(this.key, bytes));
    this.editor.load(language === "hex" || text === null ? as_hex(bytes) : text, language);
    this.format.select.value = language;
    this.flags.input.value = String(entry?.Flags ?? 0);
  }

  change_format() {
    const {editor} = this;
    const language = /** @type {Language} */ (this.format.read());
    /** @type {string | null} */
    let text = editor.text;
    if (language === "hex") text = as_hex(to_bytes(editor.language, text));
    else if (editor.language === "hex") text = editor.check() ? null : as_text(to_bytes("hex", text));
    if (text === null) {
      this.format.select.value = "hex";
      return notify_error("This value is not UTF-8 text, so it can only be edited as hexadecimal bytes.");
    }
    this.chosen = language;
    editor.load(text, language);
  }

  /** @param {Entry | null} entry */
  check(entry) {
    parse_flags(this.flags.read().trim());
    const problem = this.editor.check();
    const way_out = this.editor.language === "hex" ? "" : " To save it as it is, choose the format Text.";
    if (problem) throw new Error(`${problem}.${way_out}`);
    return entry?.Session && "This key is locked. The lock stays with its holder.";
  }

  /** @param {Entry | null} entry */
  show(entry) {
    const index = entry?.ModifyIndex ?? 0;
    if (this.looked_up?.index !== index) this.looked_up = {index, done: this.latest.load(entry)};
    fill(this.about, entry?.ExpiresAt && `Expires at ${at(entry.ExpiresAt)}; saving does not extend that.`);
    const warning = () => [
      user_text(this.key),
      " will be deleted",
      this.draft.stored?.Session && ", and its lock released",
      ".",
    ];
    redraw(
      this.delete_slot,
      entry && action("Delete", () => this.draft.remove(warning()), {needs: this.needs, class: "danger"}),
    );
    if (entry?.Session !== this.session) this.show_lock(entry?.Session);
  }

  /** @param {string | undefined} id */
  async show_lock(id) {
    this.session = id;
    if (!id) return fill(this.lock);
    const [session] = (await get(`session/info/${part(id)}`).catch(() => null)) ?? [];
    if (this.session !== id) return;
    const holder = session
      ? [
          user_text(session.Name || `session ${id}`),
          " on ",
          link(place("node", session.Node), user_text(session.Node)),
          session.TTL && ` (TTL ${session.TTL})`,
        ]
      : `session ${id}`;
    fill(
      this.lock,
      h(
        "div",
        {class: "callout buttons"},
        h("p", {}, "Locked by ", holder),
        action("Release lock", () => this.release(id), {needs: this.needs}),
      ),
    );
  }

  /** @param {string} session */
  release(session) {
    const submit = async () => {
      const entry = await this.draft.refresh();
      if (entry?.Session !== session) throw new Error("That session no longer holds the lock.");
      if (!(await release_lock(this.key, entry, this.dc))) throw new Error("The key has just changed. Try again.");
      notify("Released the lock");
    };
    const warning = "Its holder is not asked, and may keep working while another acquires the lock.";
    return confirm("Release this lock?", warning, {action: "Release", danger: true, submit});
  }

  /**
   * For a change that has no Undo in the history.
   * @param {string} what @param {Entry | null} before @param {Entry | null} after
   */
  offer_undo(what, before, after) {
    if (this.is_recorded && !before?.Session) return fill(this.undo);
    const undo = async () => {
      if (this.draft.unsaved) throw new Error("Not undone: there are unsaved changes.");
      const is_done = await restore_key(this.key, before, after, this.dc);
      fill(this.undo);
      if (!is_done) throw new Error("Not undone: the key has changed again since.");
      notify("Undone");
      await this.draft.refresh();
    };
    fill(this.undo, h("div", {class: "callout buttons"}, h("p", {}, what), action("Undo", undo, {needs: this.needs})));
  }
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const {latest, undo, lock, draft} = new KeyPage(here.name, here.dc, frame);
  const [crumbs, title] = heading(folders_of(here.name), user_text(here.name));
  const history_link = h("a", {class: "button", href: place("history", here.name)}, "History");
  return {
    element: h(
      "section",
      {},
      crumbs,
      h("div", {class: "head"}, title, history_link),
      latest.element,
      undo,
      lock,
      draft.element,
    ),
    unsaved: () => draft.unsaved,
  };
}
