// The kinds of config entries: what each is for, which permission writes it, and a template for a new one.

/**
 * @typedef {object} Kind
 * @property {string} summary
 * @property {"service" | "intention" | "mesh"} resource the ACL resource that a write needs
 * @property {object} template the fields besides Kind and Name
 * @property {string} [only_name] the name of the kind's single entry
 */

/** @type {Map<string, Kind>} */
export const kinds = new Map(
  /** @type {[string, Kind][]} */ ([
    [
      "service-defaults",
      {
        summary: "A service's protocol, proxy and upstream settings.",
        resource: "service",
        template: {Protocol: "http"},
      },
    ],
    [
      "service-resolver",
      {
        summary: "A service's subsets, redirect, failover, timeouts and load balancing.",
        resource: "service",
        template: {
          ConnectTimeout: "5s",
          Subsets: {v1: {Filter: "Service.Meta.version == 1"}, v2: {Filter: "Service.Meta.version == 2"}},
        },
      },
    ],
    [
      "service-splitter",
      {
        summary: "Shares of a service's requests, in percent. Needs an HTTP protocol.",
        resource: "service",
        template: {
          Splits: [
            {Weight: 90, ServiceSubset: "v1"},
            {Weight: 10, ServiceSubset: "v2"},
          ],
        },
      },
    ],
    [
      "service-router",
      {
        summary: "Routes a service's requests by path, header, query or method. Needs an HTTP protocol.",
        resource: "service",
        template: {
          Routes: [{Match: {HTTP: {PathPrefix: "/api"}}, Destination: {RequestTimeout: "15s", NumRetries: 2}}],
        },
      },
    ],
    [
      "service-intentions",
      {
        summary: "All intentions of one destination, with its JWT requirement.",
        resource: "intention",
        template: {Sources: [{Name: "web", Action: "allow"}]},
      },
    ],
    [
      "proxy-defaults",
      {
        summary: "Defaults for all proxies.",
        resource: "mesh",
        only_name: "global",
        template: {Config: {protocol: "http"}},
      },
    ],
    [
      "mesh",
      {
        summary: "Settings for the whole mesh.",
        resource: "mesh",
        only_name: "mesh",
        template: {TLS: {Incoming: {TLSMinVersion: "TLSv1_2"}}},
      },
    ],
    [
      "exported-services",
      {
        summary: "The services that peers may use.",
        resource: "mesh",
        only_name: "default",
        template: {Services: [{Name: "web", Consumers: [{Peer: "other-cluster"}]}]},
      },
    ],
    [
      "ingress-gateway",
      {
        summary: "An ingress gateway's listeners and their services.",
        resource: "mesh",
        template: {Listeners: [{Port: 8080, Protocol: "http", Services: [{Name: "web"}]}]},
      },
    ],
    [
      "terminating-gateway",
      {
        summary: "The external services behind a terminating gateway.",
        resource: "mesh",
        template: {Services: [{Name: "billing"}]},
      },
    ],
    [
      "api-gateway",
      {
        summary: "An API gateway's listeners.",
        resource: "mesh",
        template: {Listeners: [{Name: "http", Port: 8080, Protocol: "http"}]},
      },
    ],
    [
      "http-route",
      {
        summary: "Routes an API gateway's HTTP requests to services.",
        resource: "mesh",
        template: {
          Parents: [{Name: "edge"}],
          Rules: [{Matches: [{Path: {Match: "prefix", Value: "/"}}], Services: [{Name: "web"}]}],
        },
      },
    ],
    [
      "tcp-route",
      {
        summary: "Routes an API gateway's TCP connections to a service.",
        resource: "mesh",
        template: {Parents: [{Name: "edge"}], Services: [{Name: "db"}]},
      },
    ],
    [
      "inline-certificate",
      {
        summary: "An API gateway's certificate and private key as PEM text, with \\n for each line break.",
        resource: "mesh",
        template: {Certificate: "", PrivateKey: ""},
      },
    ],
    [
      "file-system-certificate",
      {
        summary: "The paths of a certificate and its private key on an API gateway's host.",
        resource: "mesh",
        template: {Certificate: "/etc/gateway/tls.crt", PrivateKey: "/etc/gateway/tls.key"},
      },
    ],
    [
      "jwt-provider",
      {
        summary: "How proxies verify the JWTs that intentions require.",
        resource: "mesh",
        template: {
          Issuer: "https://issuer.example.com",
          JSONWebKeySet: {Remote: {URI: "https://issuer.example.com/keys"}},
        },
      },
    ],
  ]),
);

/** The mesh entry has no Name field, but a name in URLs. @param {{Kind: string, Name?: string}} entry */
export const entry_name = entry => (entry.Kind === "mesh" ? "mesh" : (entry.Name ?? ""));

/** What writing an entry needs. @param {string} kind @param {string} name */
export function permission_for(kind, name) {
  const resource = kinds.get(kind)?.resource ?? "mesh";
  return {resource, segment: resource === "mesh" ? "" : name};
}

/** @param {string} kind @param {string} name */
export const template_of = (kind, name) => ({
  Kind: kind,
  ...(kind === "mesh" ? {} : {Name: name}),
  ...kinds.get(kind)?.template,
});
