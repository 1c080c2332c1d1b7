#include "actors/health_prober/probes/tcp_probe.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/health_prober/probes/tls.hpp"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
using messages::CheckDefinition;

asio::awaitable<check_result> look_by_tcp(std::shared_ptr<probe_run> run,
                                          std::shared_ptr<const CheckDefinition> definition) {
  const auto& address = definition->tcp();
  const auto peer = split_host_port(address);
  if (!peer)
    co_return critical("dial tcp: " + peer.error().detail);
  if (auto error = co_await run->dial(*peer); !error.empty())
    co_return critical(std::move(error));
  if (definition->tcp_use_tls()) {
    tls_options tls;
    tls.verify = !definition->tls_skip_verify();
    tls.server_name =
        definition->tls_server_name().empty() ? peer->host : definition->tls_server_name();
    const auto session = co_await start_tls(run, std::move(tls));
    if (!session.stream)
      co_return critical(run->timed_out() ? fmt::format("dial tcp {}: i/o timeout", address)
                                          : session.error);
  }
  boost::system::error_code ignored;
  run->socket().close(ignored);
  co_return passing(fmt::format("{} connect {}: Success",
                                definition->tcp_use_tls() ? "TCP+TLS" : "TCP", address));
}

}  // namespace

tcp_probe::tcp_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_by_tcp, definition, environment) {}

}  // namespace troupe::actors
