// What the agent wrote into index.html, and where its API is.

/**
 * @type {{ACLsEnabled: boolean, ContentPath: string, LocalDatacenter: string, PrimaryDatacenter: string,
 *   UIConfig: {metrics_provider: string, dashboard_url_templates: {service?: string}}}}
 */
const settings = JSON.parse(document.getElementById("config")?.textContent || "");

export const acls_enabled = settings.ACLsEnabled;
export const local_datacenter = settings.LocalDatacenter;
export const primary_datacenter = settings.PrimaryDatacenter || local_datacenter;
export const has_prometheus = settings.UIConfig.metrics_provider === "prometheus";
export const dashboard_template = settings.UIConfig.dashboard_url_templates.service;

/** The URL of the UI's files, with its final slash. The embedded ones are in a folder named after their hash. */
export const files_root = new URL("..", import.meta.url).href;

/** The URL of the page, with its final slash. */
export const ui_root = files_root.replace(/\/_[0-9a-f]{12}\/$/, "/");

// Whatever precedes the content path is the prefix of a reverse proxy, and precedes /v1/ too.
const content_path = new URL(settings.ContentPath, ui_root).pathname;
const prefix = ui_root.endsWith(content_path) ? ui_root.slice(0, -content_path.length) : location.origin;

/** The URL of /v1/, with its final slash. */
export const api_root = `${prefix}/v1/`;
