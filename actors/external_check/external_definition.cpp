#include "actors/external_check/external_definition.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "actors/system/target_url.hpp"
#include "messages/catalog/session_checks.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"
#include "messages/limits/checks.hpp"
#include "messages/limits/external_checks.hpp"

namespace troupe::actors::external {

namespace m = messages;
using std::chrono::nanoseconds;

namespace {

constexpr nanoseconds default_external_interval = std::chrono::seconds{30};

m::failure not_runnable(std::string why) {
  return {m::errc::bad_request, std::move(why)};
}

template <class Definition>
bool has_one_network_target(const Definition& given) {
  const std::array targets{given.http().empty(), given.tcp().empty(), given.grpc().empty()};
  return std::ranges::count(targets, false) == 1 && given.ttl() == 0 && given.udp().empty() &&
         given.h2ping().empty() && given.os_service().empty() && given.alias_node().empty() &&
         given.alias_service().empty() && given.docker_container_id().empty();
}

m::result<std::string> target_host(const m::HealthCheckDefinition& given) {
  if (!given.http().empty()) {
    const auto url = parse_target_url(given.http());
    return url ? m::result<std::string>(url->host) : not_runnable("HTTP: " + url.error().detail);
  }
  const auto peer = split_host_port(
      given.tcp().empty() ? given.grpc().substr(0, given.grpc().find('/')) : given.tcp());
  if (peer && peer->host.empty())
    return not_runnable("its target has no host");
  return peer ? m::result<std::string>(peer->host) : not_runnable(peer.error().detail);
}

m::CheckDefinition runnable_part(const m::HealthCheckDefinition& given) {
  m::CheckDefinition run;
  run.set_http(given.http());
  *run.mutable_header() = given.header();
  run.set_method(given.method());
  run.set_body(given.body());
  run.set_disable_redirects(given.disable_redirects());
  run.set_tcp(given.tcp());
  run.set_tcp_use_tls(given.tcp_use_tls());
  run.set_grpc(given.grpc());
  run.set_grpc_use_tls(given.grpc_use_tls());
  run.set_tls_server_name(given.tls_server_name());
  run.set_tls_skip_verify(given.tls_skip_verify());
  run.set_interval(given.interval() > 0 ? given.interval() : default_external_interval.count());
  run.set_timeout(given.timeout() > 0 ? given.timeout()
                                      : nanoseconds(m::limits::check_timeout).count());
  constexpr auto output_max = static_cast<std::int64_t>(m::limits::external_check_output_bytes);
  run.set_output_max_size(
      given.output_max_size() > 0 ? std::min(given.output_max_size(), output_max) : output_max);
  return run;
}

}  // namespace

bool marks_external_node(const google::protobuf::Map<std::string, std::string>& meta) {
  const auto found = meta.find(external_node_key);
  return found != meta.end() && m::parse_go_bool(found->second).value_or(false);
}

bool expects_runner(const m::HealthCheck& row) {
  return (row.definition().ByteSizeLong() != 0 && !m::is_session_check(row)) ||
         row.check_id() == esm_ping_check;
}

m::result<external_plan> plan_external_check(const m::HealthCheck& row) {
  const auto& given = row.definition();
  if (given.ByteSizeLong() == 0)
    return not_runnable("agents do not ping nodes; deregister it, or replace it with a TCP check");
  if (!given.script_args().empty())
    return not_runnable("scripts never run for an external node");
  if (!has_one_network_target(given))
    return not_runnable(
        "its Definition needs exactly one of HTTP, TCP and GRPC, and no other type");
  if (given.ByteSizeLong() > m::limits::external_definition_bytes_max) {
    m::limit_reached<"external_definition_bytes_max">();
    return not_runnable("its Definition is larger than " +
                        std::to_string(m::limits::external_definition_bytes_max) + " bytes");
  }
  if (std::min(given.interval(), given.timeout()) < 0 ||
      nanoseconds(std::max(given.interval(), given.timeout())) > m::limits::external_interval_max)
    return not_runnable("Interval and Timeout must be between 0 and " +
                        m::to_go_duration(m::limits::external_interval_max));
  auto host = target_host(given);
  if (!host)
    return host.error();
  return external_plan{runnable_part(given), *std::move(host)};
}

bool is_network_check(const m::CheckDefinition& definition) {
  return has_one_network_target(definition) && definition.args().empty();
}

}  // namespace troupe::actors::external
