// connect envoy: generates a proxy's bootstrap, and prints it or runs Envoy with it.
#include <filesystem>
#include <fstream>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/envoy_gateway.hpp"
#include "gateway/cli/commands/envoy_process.hpp"
#include "gateway/cli/commands/grpc_listener.hpp"
#include "gateway/cli/commands/mesh_commands.hpp"
#include "gateway/cli/commands/proxy_lookup.hpp"
#include "gateway/cli/environment.hpp"
#include "gateway/xds/bootstrap/bootstrap_config.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

namespace {

class envoy_setup {
 public:
  envoy_setup(const envoy_flags& given, const api_client& client, const host_network& host,
              const terminal& with)
      : given_(given), client_(client), host_(host), with_(with) {}

  // The gateway is registered only after all that can be checked without it.
  messages::result<std::string> bootstrap(const api_options& options) {
    input_.token = options.token;
    auto done = read_local_settings();
    if (done)
      done = choose_listener(options);
    if (done)
      done = choose_proxy();
    if (done)
      done = read_registration();
    if (done)
      done = check_permission();
    if (!done)
      return done.error();
    return xds::make_bootstrap(input_);
  }

  void log(const std::string& step) const {
    if (given_.logs_steps)
      with_.err("[DEBUG] " + step + "\n");
  }

 private:
  void warn(const std::string& text) const { with_.err("Warning: " + text + "\n"); }

  messages::result<void> read_local_settings() {
    auto admin = resolve_address(given_.admin_bind);
    if (!admin)
      return with_detail(admin.error(), "Invalid -admin-bind: " + admin.error().detail);
    input_.admin = *std::move(admin);
    if (given_.ready_port != 0) {
      auto ready = resolve_address(
          messages::host_port(given_.ready_address, std::to_string(given_.ready_port)));
      if (!ready)
        return with_detail(ready.error(),
                           "Invalid -envoy-ready-bind-address: " + ready.error().detail);
      input_.ready = *std::move(ready);
    }
    auto authorities = read_authorities("", given_.prometheus_ca_path);
    if (!authorities)
      return authorities.error();
    input_.prometheus = {.scrape_path = given_.prometheus_scrape_path,
                         .backend_port = static_cast<std::uint16_t>(given_.prometheus_backend_port),
                         .ca_file = given_.prometheus_ca_file,
                         .ca_path = given_.prometheus_ca_path,
                         .ca_pem = *std::move(authorities),
                         .cert_file = given_.prometheus_cert_file,
                         .key_file = given_.prometheus_key_file};
    input_.node_name = given_.node_name;
    input_.admin_access_log_path = given_.admin_access_log_path;
    input_.omit_deprecated_tags = given_.omit_deprecated_tags;
    input_.variable = [](const std::string& name) { return from_environment(name.c_str()); };
    return {};
  }

  messages::result<void> choose_listener(const api_options& options) {
    auto target = find_grpc_listener(client_, given_, options);
    if (!target)
      return target.error();
    log(fmt::format("gRPC address: {}, {}", target->url, target->tls ? "TLS" : "plaintext"));
    for (const auto& warning : target->warnings)
      warn(warning);
    if (const auto tried = try_grpc_listener(*target); !tried) {
      if (tried.error().code != messages::errc::unavailable)
        return tried.error();
      // Nomad names a socket that exists only in the task's file system.
      if (given_.bootstrap && !target->address.socket_path.empty())
        log(tried.error().detail);
      else
        warn(tried.error().detail +
             ". Envoy will retry; check the agent's ports.grpc and grpc_tls.");
    }
    input_.agent = target->address;
    input_.agent_tls = target->tls;
    return {};
  }

  messages::result<std::string> find_proxy_id() const {
    if (!given_.proxy_id.empty())
      return given_.proxy_id;
    if (!given_.sidecar_for.empty())
      return find_sidecar_id(client_, given_.sidecar_for);
    if (given_.registers)
      return given_.gateway_name();
    return find_gateway_id(client_, given_.gateway_kind(), given_.service);
  }

  messages::result<void> choose_proxy() {
    auto id = find_proxy_id();
    if (!id)
      return id.error();
    input_.proxy_id = *std::move(id);
    log("Proxy ID: " + input_.proxy_id);
    if (!given_.registers)
      return {};
    const auto service = gateway_registration(given_, input_.proxy_id, host_);
    if (!service)
      return service.error();
    const auto answer =
        client_.expect("PUT", "/v1/agent/service/register", {}, boost::json::serialize(*service));
    if (!answer)
      return with_detail(answer.error(), fmt::format("Error registering service {}: {}",
                                                     messages::go_quote(given_.gateway_name()),
                                                     answer.error().detail));
    if (!given_.bootstrap)
      with_.out("Registered service: " + given_.gateway_name() + "\n");
    return {};
  }

  messages::result<void> read_registration() {
    const auto service = find_proxy(client_, input_.proxy_id, given_.node_name);
    if (!service)
      return service.error();
    const auto kind = text_at(*service, "Kind");
    if (!given_.gateway.empty() && kind != given_.gateway_kind())
      return messages::failure{messages::errc::bad_request,
                               fmt::format("{} is registered as {}, not as {}", input_.proxy_id,
                                           kind, given_.gateway_kind())};
    input_.service = proxy_identity(*service);
    input_.datacenter = text_at(*service, "Datacenter");
    log(fmt::format("Registration: {} of service {}", kind, input_.service));
    const auto proxy = object_at(*service, "Proxy");
    input_.access_logs = object_at(proxy, "AccessLogs");
    drop_unwritable_log();
    if (!given_.no_central_config)
      input_.config = object_at(proxy, "Config");
    if (input_.config.contains("envoy_telemetry_collector_bind_socket_dir"))
      warn("envoy_telemetry_collector_bind_socket_dir has no effect.");
    const bool is_checked = given_.registers || !given_.address.empty();
    if (kind != "ingress-gateway" || input_.ready ||
        (!is_checked && input_.config.contains("envoy_ready_bind_addr")))
      return {};
    return serve_ready_for_ingress();
  }

  // Envoy would exit for the log of its admin API. A printed bootstrap may be for another host.
  void drop_unwritable_log() {
    auto& logs = input_.access_logs;
    const auto path = text_at(logs, "Path");
    std::error_code ignored;
    if (given_.bootstrap || !bool_at(logs, "Enabled") || text_at(logs, "Type") != "file" ||
        std::filesystem::is_fifo(path, ignored) || std::ofstream(path, std::ios::app))
      return;
    warn("AccessLogs.Path " + messages::go_quote(path) + " cannot be written.");
    logs.clear();
  }

  // An ingress gateway may have no listener yet, and its check needs one.
  messages::result<void> serve_ready_for_ingress() {
    auto address = parse_gateway_address(given_.address, host_);
    if (address)
      address = resolve_address(
          messages::host_port(address->ip.empty() ? "127.0.0.1" : address->ip, address->port));
    if (!address)
      return address.error();
    input_.ready = *std::move(address);
    return {};
  }

  // Envoy would start, and log only that its stream was closed.
  messages::result<void> check_permission() const {
    boost::json::array asked;
    asked.push_back(boost::json::object{
        {"Resource", "service"}, {"Segment", input_.service}, {"Access", "write"}});
    const auto answer = client_.expect<object_list>("POST", "/v1/internal/acl/authorize", {},
                                                    boost::json::serialize(asked));
    if (!answer || answer->value.empty() || bool_at(answer->value.front(), "Allow"))
      return {};
    return messages::failure{
        messages::errc::forbidden,
        fmt::format("The ACL token lacks service:write on {0}, which its proxy needs. Create one "
                    "with `{1} acl token create -service-identity={0}`.",
                    input_.service, with_.program)};
  }

  const envoy_flags& given_;
  const api_client& client_;
  const host_network& host_;
  const terminal& with_;
  xds::bootstrap_input input_;
};

int run_connect_envoy(const host_network& host, command_context& ctx) {
  envoy_flags given;
  given.declare(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (given.bootstrap && !ctx.flags.rest().empty())
    ctx.err("Warning: -bootstrap ignores the options after --\n");
  if (given.mesh_gateway && given.gateway.empty())
    given.gateway = "mesh";
  if (const auto why = given.conflict(); !why.empty())
    return ctx.fail(why);
  const auto options = read_api_options(ctx.flags, ctx.args);
  if (!options)
    return ctx.fail(options.error().detail);
  const auto binary = given.bootstrap ? std::string() : find_envoy(given);
  if (!binary)
    return ctx.fail(binary.error().detail);
  envoy_setup setup(given, ctx.client, host, ctx);
  const auto bootstrap = setup.bootstrap(*options);
  if (!bootstrap)
    return ctx.fail(bootstrap.error().detail);
  if (given.bootstrap) {
    ctx.out(indented_json(*bootstrap, "  ") + "\n");
    return 0;
  }
  setup.log("Running " + *binary);
  return ctx.fail(exec_envoy(*binary, *bootstrap, ctx.flags.rest()).detail);
}

}  // namespace

std::vector<command> envoy_commands(const host_network& host) {
  return {
      {"connect envoy", "Run Envoy as a sidecar or gateway",
       syntax::strict("[options] [-- ENVOY_OPTIONS]"),
       "Generates the bootstrap configuration of a registered proxy and runs Envoy with it, or "
       "prints it. Envoy gets the rest of its configuration from the agent's gRPC listener. The "
       "ACL token needs service:write on the service or gateway.",
       "$0 connect envoy -sidecar-for=web\n"
       "$0 connect envoy -sidecar-for=web -admin-bind=localhost:19001 -- --log-level debug\n"
       "$0 connect envoy -gateway=ingress -register -service=edge -address=10.0.0.1:8888\n"
       "$0 connect envoy -gateway=mesh -register -address=10.0.0.1:8443 "
       "-wan-address=198.51.100.1:443\n"
       "$0 connect envoy -proxy-id=web-sidecar-proxy -bootstrap",
       [host](command_context& ctx) { return run_connect_envoy(host, ctx); }}};
}

}  // namespace troupe::gateway::cli
