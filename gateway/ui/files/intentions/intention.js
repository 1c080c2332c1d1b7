// One intention, or the form that creates it.
import {action} from "../core/actions.js";
import {part, write} from "../core/api.js";
import {fill, h, link, quiet, redraw, tag, user_text} from "../core/dom.js";
import {place} from "../core/route.js";
import {select_field, text_field} from "../editor/controls.js";
import {Draft} from "../editor/draft.js";
import {facts, heading, primary_notice} from "../editor/page.js";
import {find_source, plan_write} from "./edit.js";
import {impact_of} from "./impact.js";
import {describe_jwt, describe_permission, permissions_field} from "./permissions.js";

/** @typedef {import("./edit.js").Pair} Pair */

/** @param {string} name */
const service_name = name => (name === "*" ? "All services (*)" : user_text(name));

/** @param {Pair} pair */
export const pair_title = ({source, destination, peer}) => [
  service_name(source),
  peer && [" of peer ", user_text(peer)],
  " → ",
  service_name(destination),
];

/** @param {{Action?: string, Description?: string, Permissions?: any[]}} source */
const describe = ({Action, Description, Permissions = []}) =>
  [
    `Action: ${Action ?? "by L7 permissions"}`,
    Description && `Description: ${Description}`,
    ...Permissions.map(each => `Permission: ${describe_permission(each)}`),
  ]
    .filter(Boolean)
    .join("\n");

/** @param {any} source @param {Pair} pair */
function form_of(source, pair) {
  /** @type {[string, string][]} */
  const actions = [
    ["allow", "Allow"],
    ["deny", "Deny"],
  ];
  if (pair.destination !== "*") actions.push(["l7", "Decide by HTTP request (L7 permissions)"]);
  const choice = select_field("Action", actions, source?.Permissions ? "l7" : (source?.Action ?? "allow"));
  const description = text_field("Description", source?.Description);
  const permissions = permissions_field(source?.Permissions);
  const update = () => (permissions.element.hidden = choice.read() !== "l7");
  choice.select.addEventListener("input", update);
  update();
  return {
    element: [choice.element, description.element, permissions.element],
    read: () => {
      const is_l7 = choice.read() === "l7";
      return {
        Action: is_l7 ? undefined : choice.read(),
        Permissions: is_l7 ? permissions.read() : undefined,
        Description: description.read(),
      };
    },
  };
}

/** @param {any} entry @param {any} source */
function about(entry, source) {
  if (!entry) return null;
  const meta = Object.entries({...entry.Meta, ...source?.LegacyMeta}).map(([key, value]) => tag(`${key}: ${value}`));
  return facts([
    ["Precedence", source?.Precedence],
    [
      "JWT requirement",
      entry.JWT && [user_text(describe_jwt(entry.JWT)), quiet(", for all sources of this destination")],
    ],
    ["Metadata", meta.length > 0 && meta],
    ["ID", source?.LegacyID],
    [
      "Config entry",
      link(place("config", ["service-intentions", entry.Name]), "service-intentions / ", user_text(entry.Name)),
    ],
  ]);
}

/** @param {import("./edit.js").Write} request */
const send = async ({method, path, body}) => (await write(method, path, body)) !== false;

/** @param {Pair} pair @param {import("../core/frame.js").Frame} frame @returns {import("../core/frame.js").View} */
export function open_intention(pair, frame) {
  const needs = {resource: "intention", segment: pair.destination};
  const [fields, details, delete_slot] = [h("div", {}), h("div", {}), h("span", {})];
  const primary = primary_notice("Intentions");
  let form = form_of(null, pair);
  const remove = () =>
    draft.remove([
      "An intention of lower precedence, or the default policy, will decide about ",
      pair_title(pair),
      ". ",
      plan_write(draft.stored, pair, null).warning,
    ]);
  /** @type {Draft} */
  const draft = new Draft(frame, {
    noun: "intention",
    needs,
    can_create: true,
    fields,
    buttons: delete_slot,
    load: entry => fill(fields, (form = form_of(find_source(entry, pair), pair)).element),
    show: entry => {
      redraw(details, about(entry, find_source(entry, pair)));
      redraw(delete_slot, find_source(entry, pair) && action("Delete", remove, {needs, class: "danger"}));
    },
    text: () => describe(form.read()),
    text_of: entry => (find_source(entry, pair) ? describe(find_source(entry, pair)) : null),
    check: entry => {
      if (form.read().Permissions?.length === 0) throw new Error("add a permission, or choose Allow or Deny.");
      const is_total = pair.source === "*" && pair.destination === "*";
      return (
        plan_write(entry, pair, form.read()).warning ||
        (is_total && "This applies to every connection that has no other intention.")
      );
    },
    impact: is_removal => {
      const source = {Name: pair.source, Peer: pair.peer, ...(is_removal ? {} : form.read())};
      return impact_of({Kind: "service-intentions", Name: pair.destination, Sources: [source]}, true);
    },
    write: entry => send(plan_write(entry, pair, form.read())),
    remove: entry => send(plan_write(entry, pair, null)),
    removed: () => (location.hash = place("intentions")),
  });
  primary.dc.then(dc => draft.follow({path: `config/service-intentions/${part(pair.destination)}`, dc}));
  return {
    element: h(
      "section",
      {},
      heading([[place("intentions"), "Intentions"]], pair_title(pair)),
      primary.element,
      details,
      draft.element,
    ),
    unsaved: () => draft.unsaved,
  };
}
