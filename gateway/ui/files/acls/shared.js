// What the pages of tokens, policies, roles and auth methods share.
import {part, write} from "../core/api.js";
import {copy} from "../core/dialogs.js";
import {button, fill, h, link, note, redraw, user_text} from "../core/dom.js";
import {place} from "../core/route.js";

export const needs = {resource: "acl"};
/** The API's placeholder for a secret that the token may not read. */
export const hidden = "<hidden>";
const users_max = 50;

/** Built-in tokens and policies have these IDs. @param {string} id */
export const is_built_in = id => /^00000000-0000-0000-0000-0000000000..$/.test(id);

/** @param {any} token */
export const token_name = token => token.Description || token.Name || token.AccessorID;

/** For a diff. Pairs without a value are left out. @param {[string, unknown][]} pairs */
export const lines = pairs => pairs.flatMap(([name, value]) => (value ? `${name}: ${value}\n` : [])).join("");

/** It is not in the document until it is asked for. @param {string} name @param {string} value */
export function secret(name, value) {
  const text = h("code", {});
  const toggle = button("", () => show(toggle.textContent === "Show"));
  /** @param {boolean} is_shown */
  function show(is_shown) {
    fill(text, is_shown ? value : "••••••••••••");
    fill(toggle, is_shown ? "Hide" : "Show");
    toggle.setAttribute("aria-label", `${toggle.textContent} ${name}`);
  }
  show(false);
  return h(
    "span",
    {class: "buttons"},
    text,
    toggle,
    button("Copy", () => copy(value), {"aria-label": `Copy ${name}`}),
  );
}

/**
 * The writes of a Draft. The API has no check-and-set for ACLs; the Draft reads the object again just before.
 * @param {import("../core/frame.js").Frame} frame
 * @param {"token" | "policy" | "role"} type @param {string} tab @param {string} id Empty for a new one.
 * @param {() => object} read_form
 */
export function acl_writes(frame, type, tab, id, read_form) {
  const path = `acl/${type}${id && `/${part(id)}`}`;
  let created = "";
  return {
    noun: type,
    needs,
    can_create: !id,
    /** @param {any} stored */
    write: async stored => {
      const written = await write("PUT", path, {...stored, SecretID: undefined, ...read_form()});
      created = written.AccessorID ?? written.ID;
      return true;
    },
    saved: () => {
      if (id) return;
      history.replaceState(history.state, "", place("acls", [tab, created]));
      frame.reopen();
    },
    remove: () => write("DELETE", path),
    removed: () => (location.hash = place("acls", tab)),
  };
}

/**
 * A live list of the tokens or roles that use something.
 * @param {import("../core/frame.js").Frame} frame @param {"tokens" | "roles"} tab @param {string} query
 */
export function users(frame, tab, query) {
  const body = h("div", {}, note("Loading…"));
  /** @type {number | null} */
  let count = null;
  /** @param {any[] | null} rows */
  const take = rows => {
    const all = rows ?? [];
    const item = (/** @type {any} */ row) =>
      h(
        "li",
        {},
        link(place("acls", [tab, row.AccessorID ?? row.ID]), user_text(row.AccessorID ? token_name(row) : row.Name)),
      );
    count = all.length;
    redraw(
      body,
      count === 0 ? note("None.") : h("ul", {class: "users"}, all.slice(0, users_max).map(item)),
      count > users_max && note(`And ${count - users_max} more.`),
    );
  };
  frame.watch(`acl/${tab}?${query}`, take, {on_error: () => redraw(body, note("Could not be loaded."))});
  return {element: [h("h3", {}, tab === "tokens" ? "Tokens" : "Roles"), body], count: () => count};
}
