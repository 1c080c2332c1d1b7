// What the table of a service's instances and the details of one instance both show.
import {get, part} from "../core/api.js";
import {api_root} from "../core/config.js";
import {copy} from "../core/dialogs.js";
import {button, fill, h, link, note, redraw, user_text} from "../core/dom.js";
import {with_query} from "../core/http.js";
import {here, place} from "../core/route.js";
import {token} from "../core/session.js";
import {dashboard_link} from "../topology/dashboard.js";
import {shell_quoted} from "./diagnosis.js";
import {gateway_services, kind_names} from "./instance.js";
import {of_peer, peer_notice} from "./peers.js";

/** @param {string} name @param {string} peer @param {any} settings The agent's DebugConfig, if it may be read. */
function lookup_commands(name, peer, settings) {
  const path = with_query(of_peer(`health/service/${part(name)}?passing`, peer), here.dc && `dc=${part(here.dc)}`);
  const lines = [`curl ${token() && '-H "X-Consul-Token: $CONSUL_HTTP_TOKEN" '}${shell_quoted(api_root + path)}`];
  // A DNS name has room for a peer or a datacenter, not for both.
  if (settings?.DNSPort > 0 && !(peer && here.dc)) {
    const scope = peer ? `${peer}.peer.` : here.dc && `${here.dc}.`;
    const host = location.hostname.replace(/[[\]]/g, "");
    lines.push(
      `dig @${host} -p ${settings.DNSPort} ${shell_quoted(`${name}.service.${scope}${settings.DNSDomain}`)} SRV`,
    );
  }
  const item = (/** @type {string} */ line) =>
    h(
      "li",
      {},
      h("code", {}, line),
      " ",
      button("Copy", () => copy(line)),
    );
  return h("ul", {class: "commands"}, lines.map(item));
}

/** @param {string} name @param {string} peer */
function related_views(name, peer) {
  const links = peer
    ? [["All imported services", place("services", "", {peer})]]
    : [
        ["Topology", place("topology", name)],
        ["Routing", place("routing", name)],
        ["Intentions", place("intentions", "", {q: name})],
      ];
  return [links.map(([text, href]) => h("a", {href, class: "button"}, text)), !peer && dashboard_link(name)];
}

/** @param {import("../core/frame.js").Frame} frame @param {string} name @param {string} peer */
export function service_parts(frame, name, peer) {
  const [about, gateway] = [h("div"), h("div")];
  const related = h("div", {class: "buttons"}, related_views(name, peer));
  const commands = h("div", {}, lookup_commands(name, peer, null));
  const notice = peer_notice();
  get("agent/self", {dc: ""}).then(
    self => redraw(commands, lookup_commands(name, peer, self?.DebugConfig)),
    () => {},
  );
  return {
    related,
    notices: [about, notice.element],
    gateway,
    lookup: h("section", {}, h("h2", {}, "Look it up"), commands),
    /** @param {string} kind @param {string} destination Of a proxy. @param {import("../core/http.js").Meta} meta */
    update(kind, destination, meta) {
      notice.update(meta);
      const of = destination && [" of ", link(place("service", destination, {peer}), user_text(destination))];
      redraw(about, kind && note(kind_names[kind] || kind, of));
      redraw(related, related_views(destination || name, peer));
      if (!peer && /^(ingress|terminating|api)-gateway$/.test(kind) && !gateway.firstChild)
        fill(gateway, gateway_services(frame, name, kind));
    },
  };
}

/**
 * Watches a service's instances and their sidecars. Health is unknown until both have arrived.
 * @param {import("../core/frame.js").Frame} frame
 * @param {{name: string, peer: string, query?: string, shapes?: [string, string]}} what
 * @param {(own: any[], sidecars: any[], meta: import("../core/http.js").Meta) => void} take
 * @param {(error: {status: number}) => void} on_error
 */
export function watch_instances(frame, {name, peer, query = "", shapes}, take, on_error) {
  /** @type {(any[] | null)[]} Peers export no sidecars. */
  const results = [null, peer ? [] : null];
  (peer ? ["service"] : ["service", "connect"]).forEach((endpoint, i) =>
    frame.watch(
      of_peer(with_query(`health/${endpoint}/${part(name)}`, query), peer),
      (body, meta) => {
        results[i] = body || [];
        if (results[0] && results[1]) take(results[0], results[1], meta);
      },
      {
        shape: shapes?.[i],
        on_error: error => {
          if (error.status === 403) results[i] = null;
          on_error(error);
        },
      },
    ),
  );
}
