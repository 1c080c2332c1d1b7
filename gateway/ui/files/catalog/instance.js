// The details of an instance: addresses, upstreams, exposed paths, and a gateway's services.
import {part} from "../core/api.js";
import {h, link, note, quiet, redraw, table, user_text} from "../core/dom.js";
import {address_of, host_port} from "../core/instances.js";
import {place} from "../core/route.js";

/** @typedef {import("./sidecars.js").Entry} Entry */

/** @type {Record<string, string>} */
export const kind_names = {
  "connect-proxy": "Proxy",
  "api-gateway": "API gateway",
  "ingress-gateway": "Ingress gateway",
  "mesh-gateway": "Mesh gateway",
  "terminating-gateway": "Terminating gateway",
};

/** @param {string} owner @param {Entry} entry */
function address_rows(owner, entry) {
  const tagged = Object.entries(entry.Service.TaggedAddresses || {});
  return [
    [owner, "-", address_of(entry)],
    ...tagged.map(([tag, each]) => [owner, tag, host_port(each.Address, each.Port)]),
  ];
}

/** @param {any} upstream */
function upstream_row(upstream) {
  const {DestinationName: name, DestinationPeer: peer, Datacenter: dc, LocalBindPort: port} = upstream;
  const local = port ? host_port(upstream.LocalBindAddress || "127.0.0.1", port) : upstream.LocalBindSocketPath;
  return [
    upstream.DestinationType === "prepared_query"
      ? [user_text(name), quiet(" prepared query")]
      : link(place("service", name, dc && !peer ? {dc} : {peer}), user_text(name)),
    user_text(peer ? `peer ${peer}` : dc || "this datacenter"),
    user_text(local || "-"),
  ];
}

/** @param {Entry} entry */
function proxy_tables(entry) {
  const proxy = entry.Service.Proxy;
  /** @type {any[][]} */
  const [upstreams, paths] = [proxy.Upstreams || [], proxy.Expose?.Paths || []];
  const declared = upstreams.filter(each => !each.CentrallyConfigured).map(upstream_row);
  const exposed = paths.map(each => [
    user_text(each.Path),
    each.Protocol || "http",
    each.ListenerPort,
    each.LocalPathPort,
  ]);
  return [
    h("h3", {}, "Upstreams"),
    table(["Upstream", "In", "Local address"], declared, "None are declared."),
    proxy.Mode === "transparent" && note("As a transparent proxy, it also reaches the services that intentions allow."),
    h("h3", {}, "Exposed paths"),
    table(["Path", "Protocol", "Listener port", "Local port"], exposed, "None are declared."),
    proxy.Expose?.Checks && note("The paths of the instance's HTTP and gRPC checks are exposed too."),
  ];
}

/** @param {import("./sidecars.js").Instance} instance */
export function instance_tables(instance) {
  const addresses = [
    ...address_rows("Instance", instance),
    ...instance.sidecars.flatMap(each => address_rows("Sidecar", each)),
    ...Object.entries(instance.Node.TaggedAddresses || {}).map(each => ["Node", ...each]),
  ].map(cells => cells.map(cell => user_text(cell)));
  return [
    [instance, ...instance.sidecars].filter(each => each.Service.Kind === "connect-proxy").map(proxy_tables),
    addresses.length > 1 && [h("h3", {}, "Addresses"), table(["Of", "Tag", "Address"], addresses, "")],
  ];
}

/** @param {string} name */
const service_link = name => link(place("service", name), user_text(name));

/** @param {any[] | null} links */
function linked_services(links) {
  const rows = (links || []).map(each => [
    service_link(each.Service.Name),
    each.Port ? `${each.Port} ${each.Protocol || ""}` : "-",
    user_text(each.Hosts?.join(", ") || each.SNI || "-"),
  ]);
  return table(["Service", "Listener", "Hosts"], rows, "None are visible.");
}

/** @param {import("../topology/model.js").ApiTopology} topology @param {string} gateway */
function routed_services({Services: services, Edges: edges, Truncated: is_truncated}, gateway) {
  const routes = edges.filter(edge => edge.Declared && services[edge.From].Name === gateway);
  const rows = [...new Set(routes.map(edge => edge.Via || services[edge.To].Name))].map(name => [service_link(name)]);
  return [table(["Service"], rows, "None are visible."), is_truncated && note("The mesh is too large to list all.")];
}

/** @param {import("../core/frame.js").Frame} frame @param {string} name @param {string} kind */
export function gateway_services(frame, name, kind) {
  const body = h("div", {}, note("Loading…"));
  const on_error = () => redraw(body, note("Could not be loaded."));
  // The catalog links no services to an API gateway; only the topology resolves its routes.
  if (kind === "api-gateway")
    frame.watch("internal/ui/topology", all => redraw(body, routed_services(all, name)), {on_error});
  else frame.watch(`catalog/gateway-services/${part(name)}`, links => redraw(body, linked_services(links)), {on_error});
  return [h("h3", {}, "Services of this gateway"), body];
}
