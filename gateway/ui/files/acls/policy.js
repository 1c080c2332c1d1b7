// One policy, or the form that creates one.
import {action} from "../core/actions.js";
import {part} from "../core/api.js";
import {card, fill, h, note, plural, redraw, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {datacenters_field, text_field} from "../editor/controls.js";
import {Draft} from "../editor/draft.js";
import {Editor} from "../editor/editor.js";
import {facts, heading, primary_notice} from "../editor/page.js";
import {acl_writes, is_built_in, lines, needs, users} from "./shared.js";

/** @param {any} policy */
const describe = policy =>
  `${lines([
    ["Name", policy.Name],
    ["Description", policy.Description],
    ["Datacenters", policy.Datacenters?.join(", ") || "all"],
  ])}Rules:\n${policy.Rules}`;

/** @param {any} policy @param {Editor} editor */
function form_of(policy, editor) {
  const [name, description] = [text_field("Name", policy?.Name), text_field("Description", policy?.Description)];
  const datacenters = datacenters_field(policy?.Datacenters, "Where the policy applies, separated by commas.");
  name.input.disabled = is_built_in(policy?.ID ?? "");
  return {
    element: [h("div", {class: "inline top"}, name.element, datacenters.element), description.element],
    read: () => ({
      Name: name.read(),
      Description: description.read(),
      Datacenters: datacenters.read(),
      Rules: editor.text,
    }),
  };
}

/** @param {string} id Empty for a new one. @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open_policy(id, frame) {
  const [title, fields, details] = [h("bdi", {}, id ? "Policy" : "New policy"), h("div", {}), h("div", {})];
  const primary = primary_notice("Policies");
  const editor = new Editor("Rules");
  editor.set_read_only(is_built_in(id));
  const [tokens, roles] = id
    ? [users(frame, "tokens", `policy=${part(id)}`), users(frame, "roles", `policy=${part(id)}`)]
    : [];
  const remove = () => {
    const [token_count, role_count] = [tokens?.count(), roles?.count()];
    const losers =
      typeof token_count === "number" && typeof role_count === "number"
        ? `${plural(token_count, "token")} and ${plural(role_count, "role")} here use it, and`
        : "Its tokens and roles";
    return draft.remove([
      user_text(draft.stored.Name),
      ` will be deleted in all datacenters. ${losers} lose its rules at once.`,
    ]);
  };
  const unavailable = is_built_in(id) ? "A built-in policy cannot be deleted." : undefined;
  const hint = is_built_in(id)
    ? "The rules of a built-in policy cannot be changed."
    : ["HCL or JSON, such as ", h("code", {}, 'key_prefix "app/" { policy = "read" }')];
  let form = form_of(null, editor);
  /** @type {Draft} */
  const draft = new Draft(frame, {
    ...acl_writes(frame, "policy", "policies", id, () => form.read()),
    fields,
    editor,
    marker: "Rules:",
    toolbar: h("p", {class: "editor-label"}, h("strong", {}, "Rules"), " ", h("small", {class: "quiet"}, hint)),
    buttons: id && action("Delete", remove, {needs, class: "danger", unavailable}),
    load: policy => {
      fill(fields, (form = form_of(policy, editor)).element);
      editor.load(policy?.Rules ?? "", /^\s*\{/.test(policy?.Rules ?? "") ? "json" : "hcl");
    },
    show: policy => {
      if (policy) fill(title, policy.Name);
      redraw(details, policy && facts([["ID", h("code", {}, policy.ID)]]));
    },
    text: () => describe(form.read()),
    text_of: describe,
    check: policy => {
      editor.set_language(/^\s*\{/.test(editor.text) ? "json" : "hcl");
      const problem = editor.text !== policy?.Rules && editor.check();
      if (problem) throw new Error(`${problem}.`);
      return null;
    },
  });
  primary.dc.then(dc => draft.follow(id ? {path: `acl/policy/${part(id)}`, dc} : null));
  return {
    element: h(
      "div",
      {},
      h(
        "section",
        {},
        heading([[place("acls", "policies"), "Policies"]], title),
        primary.element,
        details,
        draft.element,
      ),
      id &&
        card(
          "Used by",
          note("Tokens that have it through a role are listed under that role."),
          tokens?.element,
          roles?.element,
        ),
    ),
    unsaved: () => draft.unsaved,
  };
}
