// Why a token is allowed or denied an access.
import {get, message_of} from "../core/api.js";
import {fill, h, note, status, user_text} from "../core/dom.js";
import {token} from "../core/session.js";
import {select_field, text_field} from "../editor/controls.js";

const named_resources = ["key", "service", "intention", "node", "session", "event", "query", "agent"];
const resources = [...named_resources, "operator", "keyring", "acl", "mesh", "peering"];

/** @param {{Allowed: boolean, Rule: string, Policy: string, ToAdd: string}} why */
const explanation = ({Allowed, Rule, Policy, ToAdd}) => [
  h(
    "p",
    {},
    Allowed ? status("passing", "Allowed") : status("critical", "Denied"),
    " ",
    Rule ? ["by ", h("code", {}, Rule), Policy && [" of ", user_text(Policy)]] : "by default: no rule applies.",
  ),
  !Allowed && ToAdd && h("p", {}, "This rule would allow it: ", h("code", {}, ToAdd)),
];

export function why_form() {
  const resource = select_field(
    "Resource",
    resources.map(each => [each, each]),
    "key",
  );
  const access = select_field(
    "Access",
    ["read", "list", "write"].map(each => [each, each]),
    "read",
  );
  const name = text_field("Name", "", {placeholder: "app/db"});
  const other = text_field("Token's secret ID", "", {placeholder: token() ? "Your token" : "No token"});
  other.input.type = "password";
  const result = h("div", {role: "status"});
  let asked = 0;
  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    const mine = ++asked;
    const query = new URLSearchParams({
      resource: resource.read(),
      name: name.element.hidden ? "" : name.read(),
      access: access.read(),
    });
    const answer = await get(`acl/why?${query}`, {token: other.read().trim() || undefined}).then(explanation, error =>
      h("p", {class: "critical"}, message_of(error)),
    );
    if (mine === asked) fill(result, answer);
  }
  // An answer never stays beside another question.
  function oninput() {
    ++asked;
    fill(result);
    name.element.hidden = !named_resources.includes(resource.read());
  }
  return [
    note("Shows whether a token has an access, and the rule that decides."),
    h(
      "form",
      {class: "inline", onsubmit, oninput},
      [access, resource, name, other].map(each => each.element),
      h("button", {type: "submit", class: "primary"}, "Check"),
    ),
    result,
  ];
}
