// /v1/agent/connect/proxy: a proxy's configuration, as a blocking query by ?version.
// /v1/agent/connect/xds: the state of the xDS streams.
#include <string>

#include "gateway/http/operation.hpp"
#include "gateway/http/proxy_config/serve_diagnosis.hpp"
#include "gateway/http/serve.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/proxy_config.pb.h"
#include "messages/mesh/xds_status.pb.h"

namespace troupe::gateway::routing {

namespace {

constexpr int posted_upstreams_max = 1024;

m::result<void> check_posted_proxy(const m::NodeService& record) {
  const auto refuse = [](const std::string& why) { return m::failure{m::errc::bad_request, why}; };
  if (record.kind() != "connect-proxy")
    return refuse("Kind must be connect-proxy");
  const auto& destination = record.proxy().destination_service_name();
  if (destination.empty() || destination == "*")
    return refuse("Proxy.DestinationServiceName must name a service");
  if (record.proxy().upstreams_size() > posted_upstreams_max) {
    m::limit_reached<"posted_upstreams_max">();
    return refuse("a proxy can have at most " + std::to_string(posted_upstreams_max) +
                  " upstreams");
  }
  for (const auto& upstream : record.proxy().upstreams()) {
    if (upstream.destination_name().empty())
      return refuse("every upstream needs a DestinationName");
  }
  return {};
}

// Of the local proxy that the path names, or of the service record in the body.
template <bool is_posted>
struct proxy_config_endpoint : endpoint<m::ProxyConfigQuery, m::ProxyConfigs, target::proxies> {
  static m::result<message> parse(api_request& http) {
    const auto options = parse_read_options(http);
    if (!options)
      return options.error();
    message query;
    *query.mutable_context() = caller_of(http);
    query.set_hash(std::string(http.value("version")));
    query.set_running(http.value("running") == "true");
    query.set_takes_patch(http.value("patch") == "true");
    query.set_wait_ms(options->wait_ms());
    if constexpr (is_posted) {
      if (auto read = decode_body(http, *query.mutable_service()); !read)
        return read.error();
      if (auto valid = check_posted_proxy(query.service()); !valid)
        return valid.error();
    } else {
      auto id = required_tail(http, "Missing proxy service ID");
      if (!id)
        return id.error();
      query.set_proxy_id(*id);
      query.set_inspects(http.value("inspect") == "true");
      query.set_lacks_transparent(http.value("transparent") == "false");
    }
    return query;
  }

  static api_response render(reply& found, const api_request& http) {
    auto response = json_response(found.config(), http.pretty);
    response.header("Cache-Control", "no-store");  // it has a private key
    return response;
  }
};

struct xds_status_endpoint : endpoint<m::XdsStatusQuery, m::XdsStatus, target::xds> {
  static m::result<message> parse(api_request& http) {
    message query;
    *query.mutable_context() = caller_of(http);
    query.set_proxy_id(std::string(http.value("proxy")));
    return query;
  }

  static api_response render(reply& found, const api_request& http) {
    auto response = array_response(found.streams(), http);
    if (found.filtered())
      response.header("X-Consul-Results-Filtered-By-ACLs", "true");
    return response;
  }
};

using posted_proxy_config = proxy_config_endpoint<true>;
using local_proxy_config = proxy_config_endpoint<false>;

constexpr audited_fields proxy_config_objects[] = {
    {"NodeService", "service", "service", "id"},
    {"ServiceProxy", "proxy-destination", "destination_service_name", ""},
};
constexpr route_traits stored_proxy_config_route{body_kind::stored, admit_as::method,
                                                 proxy_config_objects};

// clang-format off
constexpr operation proxy_config_operations[] = {
    {section::service_mesh, "POST /v1/agent/connect/proxy", serve<posted_proxy_config>, stored_proxy_config_route,
     {.summary = "Compute the configuration of an unregistered proxy",
      .acl = "service:write on the proxy's destination", .query = "patch running version wait", .body = "NodeService",
      .response = "ProxyConfig"}},
    {section::service_mesh, "GET /v1/agent/connect/proxy/{id}", serve<local_proxy_config>,
     {.summary = "Read a local proxy's configuration, with its private key",
      .acl = "service:write on the proxy's destination", .query = "inspect patch running transparent version wait",
      .response = "ProxyConfig"}},
    {section::service_mesh, "GET /v1/agent/connect/xds", serve<xds_status_endpoint>,
     {.summary = "List this agent's xDS streams", .acl = "Filtered by service:read", .query = "proxy",
      .response = "XdsStreamStatus[]"}},
    {section::internal, "GET /v1/internal/ui/proxy-diagnosis/{id}", serve_proxy_diagnosis,
     {.summary = "Run the checks of `troubleshoot proxy`",
      .description = "Result is ok, note, FAILED or NOT RUN. The agent opens no test connections. For a sidecar on "
                     "another node it checks only upstreams and peerings. Checks that remain after 20 s or 16 MiB of "
                     "reads are not run.", .acl = "service:write on the proxy's destination", .query = "dc node/proxy",
      .response = "ProxyFinding[]"}},
};

constexpr api_definition proxy_config_definitions[] = {
    define_parameter("inspect", "string",
        "true: return what the running proxy was sent, without private keys. Inspected says whether that was "
        "possible."),
    define_parameter("node/proxy", "string", "The proxy's node. Default: this agent's."),
    define_parameter("patch", "string",
        "true: if only endpoints have changed since ?version, the response may have a Patch in place of the "
        "configuration."),
    define_parameter("proxy", "string", "Only the streams of the proxy with this service ID."),
    define_parameter("running", "string",
        "true: the proxy keeps what is marked Unknown, so the response waits for no upstream."),
    define_parameter("transparent", "string", "false: the caller is a built-in proxy that runs without -transparent."),
    define_parameter("version", "string", "Block until the configuration's Version differs from this one."),
    define_schema("ProxyFinding", "Section:string Result:string Text:string Remedy:string"),
};
// clang-format on

}  // namespace

route_table proxy_config_routes() {
  return {proxy_config_operations, proxy_config_definitions};
}

}  // namespace troupe::gateway::routing
