// The link of ui_config.dashboard_url_templates.service. The agent passes on only http and https URLs.
import {dashboard_template} from "../core/config.js";
import {external_link} from "../core/dom.js";
import {encoded} from "../core/names.js";
import {datacenter} from "../core/route.js";

/** @param {string} service_name @returns {HTMLElement | null} Null without a template. */
export function dashboard_link(service_name) {
  if (!dashboard_template) return null;
  const values = new Map([
    ["Service.Name", service_name],
    ["Service.Namespace", "default"],
    ["Service.Partition", "default"],
    ["Datacenter", datacenter()],
  ]);
  const href = dashboard_template.replace(/\{\{(.*?)\}\}/g, (_, name) => encoded(values.get(name.trim()) ?? ""));
  const element = external_link(href, "Open dashboard");
  element.className = "button";
  return element;
}
