// What the pages that manage ACLs, intentions and config entries have in common.
import {may} from "../core/actions.js";
import {get} from "../core/api.js";
import {local_datacenter, primary_datacenter} from "../core/config.js";
import {fill, h, link, plural, user_text} from "../core/dom.js";
import {List} from "../core/list.js";
import {datacenter} from "../core/route.js";
import {token} from "../core/session.js";

/** @typedef {import("../core/dom.js").Child} Child */

/** The datacenter that takes the selected one's ACL and config entry writes. */
async function find_primary() {
  const selected = datacenter();
  // An agent without primary_datacenter names its own, so ask the servers if the token may.
  if (primary_datacenter !== local_datacenter || !(await may({resource: "operator", access: "read"})))
    return primary_datacenter;
  const status = await get("operator/replication", {timeout_ms: 5000}).catch(() => null);
  if (!status) return primary_datacenter;
  return status.find((/** @type {any} */ each) => each.Kind === "config-entries")?.Source ?? selected;
}

/**
 * `element` says so if writes go to another datacenter. `dc` is that datacenter, as an option for requests.
 * @param {string} what In the plural.
 */
export function primary_notice(what) {
  const selected = datacenter();
  const element = h("p", {class: "callout", hidden: true});
  const dc = find_primary().then(primary => {
    if (primary === selected) return undefined;
    fill(
      element,
      `${what} are edited in the primary datacenter, ${primary}, and replicated to ${selected} and all others.`,
    );
    element.hidden = false;
    return primary === local_datacenter ? "" : primary;
  });
  return {element, dc};
}

/** @param {[href: string, name: string][]} parents @param {Child} title */
export const heading = (parents, title) => [
  h(
    "p",
    {class: "crumbs"},
    parents.map(([href, name]) => [link(href, user_text(name)), " / "]),
  ),
  h("h2", {}, title),
];

/** Rows without a value are left out. @param {[string, Child][]} rows */
export const facts = rows =>
  h(
    "dl",
    {class: "facts"},
    rows.map(([name, value]) => Boolean(value) && [h("dt", {}, name), h("dd", {}, value)]),
  );

/** @param {string} href @param {Child} title @param {Child} detail @param {Child} [side] */
export const entry_row = (href, title, detail, side) => [
  h("span", {class: "title"}, link(href, title)),
  h("span", {class: "detail quiet"}, detail),
  h("span", {class: "side"}, side),
];

/**
 * A live list with search.
 * @template {{key: string, href: string, words: string}} T `words` is what the search looks at.
 * @param {import("../core/frame.js").Frame} frame
 * @param {object} options
 * @param {string} options.path
 * @param {[one: string, many: string]} options.noun
 * @param {(body: any[]) => T[]} options.rows_of
 * @param {(row: T) => Child} options.draw
 * @param {Promise<boolean>} [options.may_read] If not, nothing is requested.
 * @param {(row: T) => boolean} [options.keep] A filter besides the search; call `show` when it changes.
 */
export function live_list(
  frame,
  {path, noun: [one, many], rows_of, draw, keep = () => true, may_read = Promise.resolve(true)},
) {
  const list = new List({label: many, kind: "entries", place: row => row.href, draw});
  const count = h("span", {class: "quiet count", role: "status"});
  /** @type {T[] | null} */
  let rows = null;
  let none = "";
  /** @type {string[]} */
  let terms = [];
  function show() {
    if (!rows) return;
    const kept = rows.filter(row => keep(row) && terms.every(term => row.words.toLowerCase().includes(term)));
    fill(count, kept.length < rows.length && `${kept.length} of `, rows.length > 0 && plural(rows.length, one, many));
    list.show(kept, rows.length > 0 ? `No ${one} matches.` : none);
  }
  /** @param {any} body @param {import("../core/http.js").Meta} meta */
  const take = (body, meta) => {
    rows = rows_of(body ?? []);
    if (meta.filtered) none = token() ? `Your token can see no ${many}.` : `Log in to see ${many}.`;
    else none = meta.stale ? `No ${many} are known, but this may be out of date.` : `There are no ${many}.`;
    show();
  };
  /** @param {{status: number}} error */
  const on_error = error => {
    if (error.status === 403) [rows, count.textContent] = [null, ""];
    list.fail(error);
  };
  may_read.then(allowed => allowed && !frame.closed && frame.watch(path, take, {on_error}));
  /** @param {string} text */
  const filter = text => {
    terms = text.toLowerCase().split(/\s+/).filter(Boolean);
    show();
  };
  return {count, show, view: {list, filter, search: `Search ${many}`}};
}
