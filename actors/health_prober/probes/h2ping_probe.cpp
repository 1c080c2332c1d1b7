#include "actors/health_prober/probes/h2ping_probe.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/http2_call.hpp"
#include "actors/health_prober/probes/tls.hpp"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
using messages::CheckDefinition;

asio::awaitable<check_result> look_by_h2ping(std::shared_ptr<probe_run> run,
                                             std::shared_ptr<const CheckDefinition> definition) {
  const auto& target = definition->h2ping();
  const auto not_connected = [&](const std::string& why) {
    return critical(fmt::format("Failed to dial to {}: {}", target,
                                run->timed_out() ? "context deadline exceeded" : why));
  };
  const auto peer = split_host_port(target);
  if (!peer)
    co_return not_connected("dial tcp: " + peer.error().detail);
  if (const auto error = co_await run->dial(*peer); !error.empty())
    co_return not_connected(error);

  std::shared_ptr<byte_stream> stream =
      std::make_shared<layered_stream<asio::ip::tcp::socket&>>(run->socket());
  if (definition->h2ping_use_tls()) {
    tls_options tls;
    tls.verify = !definition->tls_skip_verify();
    tls.server_name =
        definition->tls_server_name().empty() ? peer->host : definition->tls_server_name();
    tls.protocols = {"h2"};
    auto session = co_await start_tls(run, std::move(tls));
    if (!session.stream)
      co_return not_connected(session.error);
    stream = std::move(session.stream);
  }

  const auto ping = http2_call::ping();
  co_await carry(run, stream, *ping, [](const http_response&) { return false; });
  if (ping->response().is_complete)
    co_return passing("HTTP2 ping was successful");
  co_return critical("HTTP2 ping failed: " +
                     (run->timed_out() ? "context deadline exceeded" : ping->response().error));
}

}  // namespace

h2ping_probe::h2ping_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_by_h2ping, definition, environment) {}

}  // namespace troupe::actors
