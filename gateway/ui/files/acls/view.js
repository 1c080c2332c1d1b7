// ACLs: the lists of tokens, policies, roles and auth methods, and the way to their pages.
import {action, may} from "../core/actions.js";
import {acls_enabled} from "../core/config.js";
import {button, card, fill, h, link, note, status, tabs, tag, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {token} from "../core/session.js";
import {at} from "../core/times.js";
import {entry_row, live_list, primary_notice} from "../editor/page.js";
import {log_in} from "../shell/login.js";
import {open_auth_method} from "./auth_method.js";
import {grants_of} from "./grants.js";
import {open_policy} from "./policy.js";
import {open_role} from "./role.js";
import {is_built_in, needs, token_name} from "./shared.js";
import {is_own, open_token} from "./token.js";
import {why_form} from "./why.js";

/** @typedef {import("../core/frame.js").Frame} Frame */
/** @typedef {import("../core/frame.js").View} View */
/** @typedef {{id: string, title: string, details: string[], tags: (string | false)[], warning?: string}} Row */
/**
 * @typedef {object} Section
 * @property {string} name
 * @property {[string, string]} noun
 * @property {string} [replicated] What the primary datacenter takes. Without it, the section is read-only.
 * @property {(id: string, frame: Frame) => View} open
 * @property {(item: any) => Row} row
 */

/** @param {any} holder */
const grant_names = holder => grants_of(holder).map(([kind, name]) => `${kind}: ${name}`);

/** @type {Record<string, Section>} */
const sections = {
  tokens: {
    name: "Tokens",
    noun: ["token", "tokens"],
    replicated: "Global tokens",
    open: open_token,
    row: each => ({
      id: each.AccessorID,
      title: token_name(each),
      details: [each.AccessorID.slice(0, 8), ...grant_names(each)],
      tags: [
        is_own(each) && "your token",
        each.Local && "local",
        each.AuthMethod,
        each.ExpirationTime && `expires ${at(each.ExpirationTime)}`,
      ],
    }),
  },
  policies: {
    name: "Policies",
    noun: ["policy", "policies"],
    replicated: "Policies",
    open: open_policy,
    row: each => ({
      id: each.ID,
      title: each.Name,
      details: [each.Description],
      warning: each.Warnings?.join(" "),
      tags: [is_built_in(each.ID) && "built-in", each.Datacenters && `only ${each.Datacenters.join(", ")}`],
    }),
  },
  roles: {
    name: "Roles",
    noun: ["role", "roles"],
    replicated: "Roles",
    open: open_role,
    row: each => ({id: each.ID, title: each.Name, details: [each.Description, ...grant_names(each)], tags: []}),
  },
  "auth-methods": {
    name: "Auth methods",
    noun: ["auth method", "auth methods"],
    open: open_auth_method,
    row: each => ({id: each.Name, title: each.Name, details: [each.DisplayName, each.Description], tags: [each.Type]}),
  },
};

/** @param {string} current */
const navigation = current =>
  tabs(
    "ACLs",
    [...Object.entries(sections), /** @type {const} */ (["why", {name: "Check access"}])].map(([key, {name}]) => ({
      name,
      href: place("acls", key),
      current: key === current,
    })),
  );

/** @param {string} key @param {Frame} frame @returns {View} */
function open_list(key, frame) {
  const {name, noun, replicated, row} = sections[key];
  const {count, view} = live_list(frame, {
    path: `acl/${key}`,
    may_read: may({...needs, access: "read"}),
    noun,
    rows_of: items =>
      items
        .map(row)
        .map(({id, title, details, tags, warning}) => ({
          key: id,
          href: place("acls", [key, id]),
          title,
          warning,
          detail: [warning, ...details].filter(Boolean).join(" · "),
          tags: tags.filter(Boolean),
          words: [id, title, ...details, ...tags].filter(Boolean).join(" "),
        }))
        .sort((a, b) => (a.title.toLowerCase() < b.title.toLowerCase() ? -1 : 1)),
    draw: each =>
      entry_row(each.href, user_text(each.title), user_text(each.detail, {title: each.warning}), [
        each.warning && status("warning", "Check rules "),
        each.tags.map(tag),
      ]),
  });
  const create =
    replicated &&
    action(`Create ${noun[0]}`, () => (location.hash = place("acls", [key, "create"])), {needs, class: "primary"});
  const access = h("p", {class: "callout", hidden: true});
  Promise.all([may({...needs, access: "read"}), may(needs)]).then(([may_read, may_write]) => {
    access.hidden = may_write;
    view.list.whole.hidden = !may_read;
    if (may_read)
      fill(access, `Read-only: ${token() ? "your token lacks" : "log in with a token that has"} acl:write.`);
    else if (token()) fill(access, `Your token lacks acl:read, so it cannot see ${noun[1]}.`);
    else fill(access, `Log in with a token that has acl:read to see ${noun[1]}. `, button("Log in", log_in));
  });
  return {
    ...view,
    element: h(
      "section",
      {},
      navigation(key),
      h("div", {class: "head"}, h("h2", {}, name), count, create),
      access,
      replicated && primary_notice(replicated).element,
      view.list.whole,
    ),
  };
}

/** @param {import("../core/route.js").Route} here @param {Frame} frame @returns {View} */
export function open(here, frame) {
  if (!acls_enabled) {
    return {
      element: card(
        "ACLs are disabled",
        h("p", {}, "Everyone who can reach the API may read and change everything."),
        note(
          "To enable them, set ",
          h("code", {}, "acl { enabled = true }"),
          " on the servers and run ",
          h("code", {}, "troupe acl bootstrap"),
          ".",
        ),
      ),
    };
  }
  const [key, id] = [here.parts[0] || "tokens", here.parts.slice(1).join("/")];
  if (key === "why") return {element: h("section", {}, navigation(key), h("h2", {}, "Check access"), why_form())};
  if (!Object.hasOwn(sections, key)) return {element: card("Page not found", note(link(place("acls"), "Go to ACLs")))};
  if (!id) return open_list(key, frame);
  return sections[key].open(id === "create" && sections[key].replicated ? "" : id, frame);
}
