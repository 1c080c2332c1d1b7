// Maintenance and deregistration of an instance.
import {action} from "../core/actions.js";
import {part, write} from "../core/api.js";
import {confirm, notify, prompt} from "../core/dialogs.js";
import {h, user_text} from "../core/dom.js";
import {is_down} from "../core/health.js";
import {datacenter, here} from "../core/route.js";

/** @param {import("./sidecars.js").Instance} instance */
export function instance_actions({Node: {Node: node}, Service: {ID: id, Service: name}, Checks: checks}) {
  const {dc} = here;
  const needs = {resource: "service", segment: name};
  const is_external = !checks.some(check => check.CheckID === "serfHealth");
  const has_agent = !is_external && !is_down(checks);
  const in_maintenance = checks.some(check => check.CheckID === `_service_maintenance:${id}`);

  async function deregister() {
    const why = has_agent ? "" : is_external ? " No agent manages it." : " Its agent registers it again if it returns.";
    const text = ["Deregister ", user_text(id), " on ", user_text(node), ` in ${datacenter()}?${why}`];
    if (!(await confirm("Deregister instance", text, {action: "Deregister", danger: true}))) return;
    if (has_agent) await write("PUT", `agent/service/deregister/${part(id)}?node=${part(node)}`, undefined, {dc});
    else await write("PUT", "catalog/deregister", {Datacenter: datacenter(), Node: node, ServiceID: id}, {dc});
    notify("Deregistered");
  }

  async function set_maintenance() {
    const text = [
      user_text(id),
      " on ",
      user_text(node),
      " will be left out of DNS and of queries for healthy instances.",
    ];
    const reason = in_maintenance ? "" : await prompt("Start maintenance", {action: "Start", label: "Reason", text});
    if (reason === null) return;
    const query = `enable=${!in_maintenance}&reason=${part(reason)}&node=${part(node)}`;
    await write("PUT", `agent/service/maintenance/${part(id)}?${query}`, undefined, {dc});
    notify(in_maintenance ? "Maintenance ended" : "Maintenance started");
  }

  // The key makes redraw() replace the buttons when they would act differently.
  return h(
    "div",
    {class: "buttons", "data-key": `${name}/${has_agent}`},
    has_agent && action(in_maintenance ? "End maintenance" : "Start maintenance", set_maintenance, {needs}),
    action("Deregister", deregister, {needs, class: "danger"}),
  );
}
