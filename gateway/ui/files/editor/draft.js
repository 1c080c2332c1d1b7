// The form around one stored object. It follows the object until the user edits it, shows a diff before saving, and
// never overwrites the user's text or another writer's change without asking.
import {action, may} from "../core/actions.js";
import {ApiError, get, message_of, read} from "../core/api.js";
import {dialog, notify} from "../core/dialogs.js";
import {button, fill, h, note} from "../core/dom.js";
import {watch} from "../core/live.js";
import {token} from "../core/session.js";
import {diff} from "./diff.js";

/** @typedef {import("../core/dom.js").Child} Child */
/**
 * `stored` is the object as the API returns it, or null if it does not exist.
 * @typedef {object} Spec
 * @property {string} noun
 * @property {import("../core/actions.js").Permission} needs
 * @property {boolean} can_create Whether saving creates a missing object.
 * @property {Child} [fields] Controls that are disabled without permission.
 * @property {import("./editor.js").Editor} [editor]
 * @property {string} [marker] In `text`, the line that precedes the editor's text.
 * @property {Child} [toolbar] Between the fields and the editor.
 * @property {Child} [buttons] After Save.
 * @property {(stored: any) => void} load Fills the controls.
 * @property {(stored: any) => void} [show] Shows what is not edited. Called for every version.
 * @property {() => string} text All that the controls hold, for the diff.
 * @property {(stored: any) => string | null} text_of The same of a stored object. Null: the edited part is missing.
 * @property {(stored: any) => Child} [check] Throws if the controls are not valid. May return a warning.
 * @property {(is_removal: boolean) => Promise<Child> | false} [impact] What the change would break.
 * @property {() => Promise<Child>} [ask] Fields at the end of the dialog that confirms a save or deletion.
 * @property {(stored: any) => Promise<boolean>} write False if the check-and-set failed.
 * @property {(stored: any) => Promise<boolean>} remove Likewise.
 * @property {(before: any, after: any) => void} [saved] `after` is undefined if it could not be read.
 * @property {(before: any) => void} removed
 * @property {() => void} [read_only] Called if the token may not write.
 */
/**
 * @typedef {object} Source
 * @property {string} path
 * @property {string} [dc] Where it is written, if that is not the selected datacenter.
 */

const attempts_max = 3;

/** The API reports a missing token as a denial. @param {unknown} error */
export const is_missing_token = error => error instanceof ApiError && error.reason === "requested_token_not_found";

/** A key comes as a list of one. @param {any} body */
const single = body => (Array.isArray(body) ? body[0] : body) ?? null;

export class Draft {
  /** @type {any} The version that the controls were filled from. */
  stored = null;
  /** @type {any} A newer version that conflicts with the user's changes; undefined if there is none. */
  #theirs;
  /** @type {string | null} The controls' text for a missing object, or as it was last saved. */
  #clean = null;
  /** @type {Source | null} */
  #source = null;
  #index = 0;
  #is_loaded = false;
  /** @type {(() => void)[] | null} Live updates that wait for a write to end. */
  #held = null;
  #state = note("Loading…");
  #read_only = h("p", {class: "callout", hidden: true});
  #error = h("p", {class: "callout error", role: "alert"});
  #conflict = h("div", {class: "callout conflict", hidden: true});
  #changed = h("span", {class: "quiet"});

  /** @param {import("../core/frame.js").Frame} frame @param {Spec} spec */
  constructor(frame, spec) {
    this.frame = frame;
    this.spec = spec;
    const save = (this.save_button = action("Save", () => this.#save(), {needs: spec.needs, class: "primary"}));
    const fields = h("fieldset", {class: "fields"}, spec.fields);
    /** @param {Event} event */
    const onsubmit = event => {
      event.preventDefault();
      save.click();
    };
    this.form = h(
      "form",
      {class: "draft", hidden: true, onsubmit, oninput: () => this.#show_changed()},
      this.#read_only,
      fields,
      spec.toolbar,
      spec.editor?.element,
      this.#error,
      this.#conflict,
      h("div", {class: "buttons"}, save, spec.buttons, this.#changed),
    );
    this.element = h("div", {}, this.#state, this.form);
    frame.on_close(() => spec.editor?.close());
    may(spec.needs).then(allowed => {
      if (allowed || frame.closed) return;
      const {resource, segment} = spec.needs;
      const rule = `${resource}:write${segment ? ` on "${segment}"` : ""}`;
      fill(this.#read_only, `Read-only: ${token() ? "your token lacks" : "log in with a token that has"} ${rule}.`);
      this.#read_only.hidden = false;
      fields.disabled = true;
      spec.editor?.set_read_only(true);
      spec.read_only?.();
    });
  }

  /** Starts to follow the object. @param {Source | null} source Null for a new one that has no address yet. */
  follow(source) {
    this.#source = source;
    if (this.frame.closed) return;
    if (!source) return this.#receive(null);
    /** @param {any} body @param {import("../core/http.js").Meta} [meta] */
    const take = (body, meta) => {
      if (this.#held) return void this.#held.push(() => take(body, meta));
      this.frame.report(source.path, {meta: meta && {...meta, filtered: false}});
      // A follower may be behind what the leader has already returned.
      if (!meta || meta.index >= this.#index) this.#receive(single(body));
    };
    /** @param {ApiError} error */
    const on_error = error => {
      if (is_missing_token(error)) return take(null);
      this.frame.report(source.path, {error});
      if (error.status === 403 && !this.unsaved) this.#is_loaded = false;
      if (this.#is_loaded) return;
      this.fail(error);
      // While the primary datacenter is unreachable, its replica is worth seeing. A save still reads the primary.
      if (source.dc !== undefined && error.status !== 403)
        get(source.path).then(
          body => body && !this.#is_loaded && !this.frame.closed && this.#receive(body),
          () => {},
        );
    };
    this.frame.on_close(watch(source.path, take, {dc: source.dc, on_error}));
  }

  /** Says why the object cannot be shown. @param {unknown} error */
  fail(error) {
    const {noun} = this.spec;
    const denied = token() ? `Your token may not read this ${noun}.` : `Log in to see this ${noun}.`;
    const is_denied = error instanceof ApiError && error.status === 403;
    fill(this.#state, is_denied ? denied : `This ${noun} could not be loaded: ${message_of(error)}`);
    this.#state.hidden = false;
    this.form.hidden = true;
  }

  get unsaved() {
    if (!this.#is_loaded) return false;
    const text = this.spec.text();
    return text !== this.#clean && text !== this.#text_of(this.stored);
  }

  /** Reads the current version from the leader. */
  async refresh() {
    if (!this.#source) return null;
    const {path, dc} = this.#source;
    const {body, index} = await read(path, {dc, leader: true}).catch(error => {
      if (is_missing_token(error)) return {body: null, index: this.#index};
      throw error;
    });
    this.#index = index;
    if (!this.frame.closed) this.#receive(single(body));
    return single(body);
  }

  /** Asks, then deletes the version that is shown. @param {Child} warning */
  async remove(warning) {
    const {noun, remove, removed} = this.spec;
    const shown = this.#text_of(this.stored);
    const submit = async () => {
      const current = await this.refresh();
      if (this.#text_of(current) !== shown || !(await remove(current)))
        throw new Error(`Not deleted: the ${noun} has changed in the meantime. Cancel, and review it.`);
      this.#clean = this.spec.text();
      notify(`Deleted the ${noun}`);
      if (!this.frame.closed) removed(current);
    };
    const [impact, fields] = await Promise.all([this.spec.impact?.(true), this.spec.ask?.()]);
    if (this.frame.closed) return;
    await dialog(`Delete this ${noun}?`, [impact, h("p", {}, warning), fields], {
      action: "Delete",
      danger: true,
      submit,
    });
  }

  /** @param {any} stored */
  #text_of(stored) {
    return stored === null ? null : this.spec.text_of(stored);
  }

  /** @param {any} stored */
  #receive(stored) {
    const text = this.#text_of(stored);
    const is_known =
      this.#is_loaded && (text === this.#text_of(this.stored) || (text !== null && text === this.spec.text()));
    if (is_known || (this.unsaved && text !== null && text === this.#clean)) this.#rebase(stored);
    else if (this.unsaved) this.#show_conflict(stored);
    else this.#load(stored);
  }

  /** @param {any} stored */
  #load(stored) {
    this.#is_loaded = true;
    this.spec.load(stored);
    this.#clean = this.#text_of(stored) === null ? this.spec.text() : null;
    this.#rebase(stored);
  }

  /** Makes `stored` the version that a save replaces, and leaves the controls alone. @param {any} stored */
  #rebase(stored) {
    const {noun, can_create, show} = this.spec;
    const exists = this.#text_of(stored) !== null;
    const is_same = this.#text_of(stored) === this.#text_of(this.stored);
    this.stored = stored;
    this.#theirs = undefined;
    if (exists && !is_same) this.#clean = null;
    this.#conflict.hidden = true;
    this.#state.hidden = exists || !this.#source;
    fill(this.#state, `This ${noun} does not exist.`, can_create && " Saving creates it.");
    this.form.hidden = !exists && !can_create;
    show?.(stored);
    this.#show_changed();
  }

  /** @param {any} theirs */
  #show_conflict(theirs) {
    const {noun, can_create} = this.spec;
    const [before, after] = [this.#text_of(this.stored), this.#text_of(theirs)];
    const is_shown = this.#theirs !== undefined && this.#text_of(this.#theirs) === after;
    this.#theirs = theirs;
    if (is_shown) return;
    /** @param {() => void} choice */
    const resolve = choice => () => {
      choice();
      fill(this.#error);
      this.save_button.focus();
    };
    const verb = after === null ? "deleted" : before === null ? "created" : "changed";
    this.#conflict.hidden = false;
    fill(
      this.#conflict,
      h("p", {role: "alert"}, h("strong", {}, `Someone else has ${verb} this ${noun} while you were editing it.`)),
      after !== null && diff(before ?? "", after, this.spec.marker),
      h(
        "div",
        {class: "buttons"},
        button(
          "Discard my changes",
          resolve(() => this.#load(this.#theirs)),
        ),
        (after !== null || can_create) &&
          button(
            "Keep my version",
            resolve(() => this.#rebase(this.#theirs)),
          ),
      ),
    );
  }

  #show_changed() {
    this.#changed.textContent = this.unsaved ? "Unsaved changes" : "";
  }

  /** @param {unknown} error */
  #show_error(error) {
    if (this.frame.closed) throw error;
    const prefix = error instanceof ApiError && error.status === 0 ? "" : "Not saved: ";
    fill(this.#error, prefix, message_of(error));
    this.#error.scrollIntoView({block: "nearest"});
    this.spec.editor?.mark_server_error(message_of(error));
  }

  async #save() {
    const {noun, text, check} = this.spec;
    fill(this.#error);
    const [before, after] = [this.#text_of(this.stored), text()];
    if (before === after && this.#theirs === undefined) return notify("There are no changes to save");
    let warning;
    try {
      if (this.#theirs !== undefined) throw new Error("decide about the other change first.");
      warning = check?.(this.stored);
    } catch (error) {
      return this.#show_error(error);
    }
    const submit = async () => {
      /** @type {(() => void)[]} */
      const held = (this.#held = []);
      try {
        await this.#write(before, after);
      } catch (error) {
        this.#show_error(error);
      } finally {
        this.#held = null;
        if (!this.frame.closed) held.pop()?.();
      }
    };
    const [impact, fields] = await Promise.all([this.spec.impact?.(false), this.spec.ask?.()]);
    if (this.frame.closed) return;
    await dialog(
      before === null ? `Create this ${noun}?` : "Save these changes?",
      [
        impact,
        warning && h("p", {class: "callout warning-note"}, warning),
        diff(before ?? "", after, this.spec.marker),
        fields,
      ],
      {action: before === null ? "Create" : "Save changes", wide: true, submit},
    );
  }

  /** @param {string | null} before @param {string} after What the user has reviewed. */
  async #write(before, after) {
    const {noun, write, saved, text} = this.spec;
    // A check-and-set also fails for changes that are not conflicts, such as a lock or another intention.
    for (let attempt = 0; attempt < attempts_max; ++attempt) {
      const current = await this.refresh();
      if (this.#text_of(current) !== before) throw new Error(`the ${noun} has changed in the meantime.`);
      if (this.frame.closed || text() !== after) throw new Error("the form was changed or closed after the review.");
      if (!(await write(current))) continue;
      this.#clean = after;
      const result = await this.refresh().catch(() => undefined);
      this.#show_changed();
      notify(`${before === null ? "Created" : "Saved"} the ${noun}`);
      if (!this.frame.closed) saved?.(current, result);
      return;
    }
    throw new Error(`the ${noun} keeps changing. Try again.`);
  }
}
