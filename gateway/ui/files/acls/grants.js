// What a token or role grants: policies, roles, identities and templated policies.
import {get} from "../core/api.js";
import {h} from "../core/dom.js";
import {datacenter, place} from "../core/route.js";
import {datacenters_field, repeated, select_field, text_field} from "../editor/controls.js";

/** @typedef {{ID: string, Name: string}} Link */
/** @typedef {{policies: Link[], roles: Link[], templates: Record<string, {Schema: string}>}} Choices */

/** @param {string | undefined} dc @returns {Promise<Choices>} */
export async function read_choices(dc) {
  const [policies, roles, templates] = await Promise.all([
    get("acl/policies", {dc}),
    get("acl/roles", {dc}),
    get("acl/templated-policies"),
  ]);
  const all = /** @type {(Link & {Template?: boolean})[]} */ (policies ?? []);
  const own = Object.fromEntries(all.filter(each => each.Template).map(each => [each.Name, {Schema: "name"}]));
  return {policies: all.filter(each => !each.Template), roles: roles ?? [], templates: {...templates, ...own}};
}

/** @param {string[] | undefined} names */
const within = names => (names?.length ? ` in ${names.join(", ")}` : "");

/** One pair for each grant. @param {any} holder @returns {[kind: string, name: string][]} */
export function grants_of(holder) {
  /**
   * @param {string} kind
   * @param {any[] | undefined} items
   * @param {(item: any) => string} name
   * @returns {[string, string][]}
   */
  const all = (kind, items, name) => (items ?? []).map(item => [kind, name(item)]);
  return [
    ...all("Policy", holder.Policies, each => each.Name),
    ...all("Role", holder.Roles, each => each.Name),
    ...all("Service identity", holder.ServiceIdentities, each => each.ServiceName + within(each.Datacenters)),
    ...all("Node identity", holder.NodeIdentities, each => each.NodeName + within([each.Datacenter])),
    ...all(
      "Templated policy",
      holder.TemplatedPolicies,
      each => [each.TemplateName, each.TemplateVariables?.Name].filter(Boolean).join(" ") + within(each.Datacenters),
    ),
  ];
}

/**
 * @param {string} label
 * @param {string} tab
 * @param {Link[]} known
 * @returns {(link?: Link) => {element: HTMLElement[], read: () => Link}}
 */
const link_row = (label, tab, known) => link => {
  const names = new Map([...known, ...(link ? [link] : [])].map(each => [each.ID, each.Name]));
  const options = [...names].sort((a, b) => (a[1] < b[1] ? -1 : 1));
  // Nothing is chosen at first: the first policy might be global-management.
  const {element, select, read} = select_field(label, [["", "Choose…"], ...options], link?.ID ?? "");
  const view = h("a", {class: "checkbox"}, "View");
  const update = () => {
    view.href = place("acls", [tab, read()]);
    view.hidden = !read();
  };
  select.addEventListener("input", update);
  update();
  return {element: [element, view], read: () => ({ID: read(), Name: names.get(read()) ?? ""})};
};

/** @param {any} identity */
function service_row(identity = {}) {
  const [name, datacenters] = [text_field("Service", identity.ServiceName), datacenters_field(identity.Datacenters)];
  return {
    element: [name.element, datacenters.element],
    read: () => ({...identity, ServiceName: name.read(), Datacenters: datacenters.read()}),
  };
}

/** @param {any} identity */
function node_row(identity = {Datacenter: datacenter()}) {
  const [name, dc] = [text_field("Node", identity.NodeName), text_field("Node's datacenter", identity.Datacenter)];
  return {
    element: [name.element, dc.element],
    read: () => ({...identity, NodeName: name.read(), Datacenter: dc.read()}),
  };
}

/** @param {Choices["templates"]} templates @param {any} policy */
function template_row(templates, policy = {TemplateName: "builtin/service"}) {
  const names = [...new Set([...Object.keys(templates), policy.TemplateName])];
  const template = select_field(
    "Template",
    names.map(name => [name, name]),
    policy.TemplateName,
  );
  const name = text_field("For name", policy.TemplateVariables?.Name);
  const datacenters = datacenters_field(policy.Datacenters);
  const takes_name = () => templates[template.read()]?.Schema !== "";
  const update = () => (name.element.hidden = !takes_name());
  template.select.addEventListener("input", update);
  update();
  const kept = () => (template.read() === policy.TemplateName ? policy.TemplateVariables : undefined);
  return {
    element: [template.element, name.element, datacenters.element],
    read: () => ({
      ...policy,
      TemplateName: template.read(),
      Datacenters: datacenters.read(),
      TemplateVariables: takes_name() ? {...policy.TemplateVariables, Name: name.read()} : kept(),
    }),
  };
}

/** @param {any} holder @param {Choices} choices @param {boolean} with_roles */
export function grants_field(holder, {policies, roles, templates}, with_roles) {
  const lists = Object.entries({
    Policies: repeated(
      {legend: "Policies", noun: "policy"},
      holder?.Policies,
      link_row("Policy", "policies", policies),
    ),
    ...(with_roles && {
      Roles: repeated({legend: "Roles", noun: "role"}, holder?.Roles, link_row("Role", "roles", roles)),
    }),
    ServiceIdentities: repeated(
      {legend: "Service identities", noun: "service identity"},
      holder?.ServiceIdentities,
      service_row,
    ),
    NodeIdentities: repeated({legend: "Node identities", noun: "node identity"}, holder?.NodeIdentities, node_row),
    TemplatedPolicies: repeated(
      {legend: "Templated policies", noun: "templated policy"},
      holder?.TemplatedPolicies,
      policy => template_row(templates, policy),
    ),
  });
  return {
    element: h(
      "div",
      {class: "grants"},
      lists.map(([, list]) => list.element),
    ),
    read: () => Object.fromEntries(lists.map(([name, list]) => [name, list.read()])),
  };
}

/** Throws for a row in which nothing was chosen. @param {any} holder */
export function check_grants(holder) {
  const [kind] = grants_of(holder).find(([, name]) => name === "") ?? [];
  if (kind) throw new Error(`a ${kind.toLowerCase()} is empty. Fill it in, or remove it.`);
}
