// One token, or the form that creates one.
import {action} from "../core/actions.js";
import {get, part, write} from "../core/api.js";
import {notify, prompt} from "../core/dialogs.js";
import {fill, h, link, quiet, redraw, user_text} from "../core/dom.js";
import {datacenter, place} from "../core/route.js";
import {token as own_secret} from "../core/session.js";
import {at} from "../core/times.js";
import {select_field, text_field} from "../editor/controls.js";
import {Draft} from "../editor/draft.js";
import {facts, heading, primary_notice} from "../editor/page.js";
import {check_grants, grants_field, grants_of, read_choices} from "./grants.js";
import {acl_writes, hidden, is_built_in, lines, needs, secret, token_name} from "./shared.js";

/** @param {any} token */
export const is_own = token => token.SecretID === own_secret();

/** @param {any} token */
const describe = token =>
  lines([
    ["Description", token.Description],
    ["Scope", token.Local ? `local to ${datacenter()}` : "global"],
    ["Expires after", token.ExpirationTTL],
    ...grants_of(token),
  ]);

/** @param {any} token @param {import("./grants.js").Choices} choices */
function form_of(token, choices) {
  const description = text_field("Description", token?.Description);
  const grants = grants_field(token, choices, true);
  // These cannot be changed later.
  const scope = select_field(
    "Scope",
    [
      ["global", "Global: all datacenters"],
      ["local", `Local: only ${datacenter()}`],
    ],
    "global",
  );
  const ttl = text_field("Expires after", "", {placeholder: "Never", hint: "From 1m to 24h, such as 30m or 8h."});
  return {
    element: [
      description.element,
      !token && h("div", {class: "inline top"}, scope.element, ttl.element),
      grants.element,
    ],
    read: () => ({
      Description: description.read(),
      Local: token?.Local ?? scope.read() === "local",
      ExpirationTTL: ttl.read().trim() || undefined,
      ...grants.read(),
    }),
  };
}

/** @param {any} token */
function about(token) {
  if (!token) return null;
  const secret_id = token.SecretID === hidden ? quiet("Needs acl:write.") : secret("secret ID", token.SecretID);
  return [
    is_own(token) && h("p", {class: "callout"}, "You are logged in with this token."),
    is_built_in(token.AccessorID) &&
      h("p", {class: "callout"}, "This is the anonymous token: it applies to every request without a token."),
    facts([
      ["Name", token.Name && user_text(token.Name)],
      ["Accessor ID", h("code", {}, token.AccessorID)],
      ["Secret ID", !is_built_in(token.AccessorID) && secret_id],
      ["Scope", token.Local ? `Local to ${datacenter()}` : "Global"],
      [
        "Auth method",
        token.AuthMethod && link(place("acls", ["auth-methods", token.AuthMethod]), user_text(token.AuthMethod)),
      ],
      ["Created", at(token.CreateTime)],
      ["Expires", at(token.ExpirationTime) || "Never"],
    ]),
  ];
}

/** @param {Draft} draft */
function buttons(draft) {
  const token = draft.stored;
  const clone = async () => {
    if (draft.unsaved) throw new Error("Not cloned: there are unsaved changes.");
    const Description = await prompt("Clone this token", {
      action: "Clone",
      label: "Description",
      value: `Clone of ${token_name(draft.stored)}`,
      text: "The clone has the same permissions and expiry, and a new secret.",
    });
    if (Description === null) return;
    const made = await write("PUT", `acl/token/${part(token.AccessorID)}/clone`, {Description});
    notify("Cloned the token");
    if (!draft.frame.closed) location.hash = place("acls", ["tokens", made.AccessorID]);
  };
  const remove = () =>
    draft.remove([
      "Everything that uses ",
      user_text(token_name(draft.stored)),
      " loses its access at once. This cannot be undone.",
    ]);
  // The servers refuse both.
  const unavailable = is_own(token)
    ? "You are logged in with this token. To delete it, log in with another."
    : is_built_in(token.AccessorID)
      ? "The anonymous token cannot be deleted."
      : undefined;
  return [action("Clone", clone, {needs}), action("Delete", remove, {needs, class: "danger", unavailable})];
}

/** @param {string} id Empty for a new one. @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open_token(id, frame) {
  const [title, fields, details, more] = [
    h("bdi", {}, id ? "Token" : "New token"),
    h("div", {}),
    h("div", {}),
    h("span", {class: "buttons"}),
  ];
  const primary = primary_notice("Global tokens");
  /** @type {import("./grants.js").Choices} */
  let choices = {policies: [], roles: [], templates: {}};
  let form = form_of(null, choices);
  /** @type {Draft} */
  const draft = new Draft(frame, {
    ...acl_writes(frame, "token", "tokens", id, () => form.read()),
    fields,
    buttons: more,
    load: token => fill(fields, (form = form_of(token, choices)).element),
    show: token => {
      if (token) fill(title, token_name(token));
      redraw(details, about(token));
      redraw(more, token && buttons(draft));
    },
    text: () => describe(form.read()),
    text_of: describe,
    check: token => {
      check_grants(form.read());
      if (token && is_own(token))
        return "You are logged in with this token. If you remove its permissions, you may be unable to restore them.";
      return is_built_in(id) && "These permissions apply to everyone who is not logged in.";
    },
  });
  const start = async () => {
    const path = `acl/token/${part(id)}`;
    const is_local = id && (await get(path).catch(() => null))?.Local;
    const dc = is_local ? undefined : await primary.dc;
    choices = await read_choices(dc);
    draft.follow(id ? {path, dc} : null);
  };
  start().catch(error => draft.fail(error));
  return {
    element: h(
      "section",
      {},
      heading([[place("acls", "tokens"), "Tokens"]], title),
      primary.element,
      details,
      draft.element,
    ),
    unsaved: () => draft.unsaved,
  };
}
