// One role, or the form that creates one.
import {action} from "../core/actions.js";
import {part} from "../core/api.js";
import {card, fill, h, redraw, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {text_field} from "../editor/controls.js";
import {Draft} from "../editor/draft.js";
import {facts, heading, primary_notice} from "../editor/page.js";
import {check_grants, grants_field, grants_of, read_choices} from "./grants.js";
import {acl_writes, lines, needs, users} from "./shared.js";

/** @param {any} role */
const describe = role => lines([["Name", role.Name], ["Description", role.Description], ...grants_of(role)]);

/** @param {any} role @param {import("./grants.js").Choices} choices */
function form_of(role, choices) {
  const [name, description] = [text_field("Name", role?.Name), text_field("Description", role?.Description)];
  const grants = grants_field(role, choices, false);
  return {
    element: [name.element, description.element, grants.element],
    read: () => ({Name: name.read(), Description: description.read(), ...grants.read()}),
  };
}

/** @param {string} id Empty for a new one. @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open_role(id, frame) {
  const [title, fields, details] = [h("bdi", {}, id ? "Role" : "New role"), h("div", {}), h("div", {})];
  const primary = primary_notice("Roles");
  const remove = () =>
    draft.remove([
      user_text(draft.stored.Name),
      " will be deleted in all datacenters. Its tokens lose its permissions at once.",
    ]);
  /** @type {import("./grants.js").Choices} */
  let choices = {policies: [], roles: [], templates: {}};
  let form = form_of(null, choices);
  /** @type {Draft} */
  const draft = new Draft(frame, {
    ...acl_writes(frame, "role", "roles", id, () => form.read()),
    fields,
    buttons: id && action("Delete", remove, {needs, class: "danger"}),
    load: role => fill(fields, (form = form_of(role, choices)).element),
    show: role => {
      if (role) fill(title, role.Name);
      redraw(details, role && facts([["ID", h("code", {}, role.ID)]]));
    },
    text: () => describe(form.read()),
    text_of: describe,
    check: () => void check_grants(form.read()),
  });
  const start = async () => {
    const dc = await primary.dc;
    choices = await read_choices(dc);
    draft.follow(id ? {path: `acl/role/${part(id)}`, dc} : null);
  };
  start().catch(error => draft.fail(error));
  return {
    element: h(
      "div",
      {},
      h("section", {}, heading([[place("acls", "roles"), "Roles"]], title), primary.element, details, draft.element),
      id && card("Used by", users(frame, "tokens", `role=${part(id)}`).element),
    ),
    unsaved: () => draft.unsaved,
  };
}
