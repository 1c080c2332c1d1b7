// One auth method with its binding rules, read-only.
import {part} from "../core/api.js";
import {card, h, note, quiet, redraw, table, user_text} from "../core/dom.js";
import {stringify_json} from "../core/json.js";
import {place} from "../core/route.js";
import {facts, heading} from "../editor/page.js";
import {users} from "./shared.js";

/** Config keys match in any case, and methods from Consul snapshots have other types. */
const secret_key = /secret|password|private|token$|jwt$|assertion/i;

/** @param {string} key @param {unknown} value */
function setting(key, value) {
  if (secret_key.test(key)) return quiet("Hidden");
  const is_text_list = Array.isArray(value) && value.every(each => typeof each === "string");
  const text = typeof value === "string" ? value : is_text_list ? value.join("\n") : stringify_json(value, 2);
  return h("code", {class: "setting"}, text);
}

/** @param {any} method */
const about = method => [
  facts([
    ["Type", user_text(method.Type)],
    ["Display name", method.DisplayName && user_text(method.DisplayName)],
    ["Description", method.Description && user_text(method.Description)],
    ["Token scope", method.TokenLocality === "global" ? "Global" : "Local"],
    ["Token lifetime", method.MaxTokenTTL ?? "Unlimited"],
    ["Token name", method.TokenNameFormat && h("code", {}, method.TokenNameFormat)],
  ]),
  h("h3", {}, "Configuration"),
  facts(
    Object.entries(method.Config ?? {})
      .sort()
      .map(([key, value]) => [key, setting(key, value)]),
  ),
  note(
    "To change it, use ",
    h("code", {}, "troupe acl auth-method"),
    " and ",
    h("code", {}, "troupe acl binding-rule"),
    ".",
  ),
];

/** @param {any} rule */
const rule_row = rule => [
  rule.Selector ? h("code", {}, rule.Selector) : "Every login",
  rule.BindType,
  h("code", {}, [rule.BindName, rule.BindVars?.Name].filter(Boolean).join(" ")),
  user_text(rule.Description),
];

/** @param {string} name @param {import("../core/frame.js").Frame} frame @returns {import("../core/frame.js").View} */
export function open_auth_method(name, frame) {
  const [body, rules] = [h("div", {}, note("Loading…")), h("div", {}, note("Loading…"))];
  const failed = (/** @type {Element} */ element) => ({on_error: () => redraw(element, note("Could not be loaded."))});
  const query = `authmethod=${part(name)}`;
  frame.watch(
    `acl/auth-method/${part(name)}`,
    method => redraw(body, method ? about(method) : note("This auth method does not exist.")),
    failed(body),
  );
  frame.watch(
    `acl/binding-rules?${query}`,
    all =>
      redraw(
        rules,
        table(
          ["Selector", "Grants", "Name", "Description"],
          (all ?? []).map(rule_row),
          "There are none, so no login succeeds.",
        ),
      ),
    failed(rules),
  );
  return {
    element: h(
      "div",
      {},
      h("section", {}, heading([[place("acls", "auth-methods"), "Auth methods"]], user_text(name)), body),
      card("Binding rules", rules),
      card("Logins", users(frame, "tokens", query).element),
    ),
  };
}
