#include "actors/health_prober/probes/udp_probe.hpp"

#include <array>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/udp.hpp>
#include <fmt/core.h>

#include "actors/system/go_words.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;
using messages::CheckDefinition;

// Returns the error, or "". Silence is no error.
asio::awaitable<std::string> send_datagram(std::shared_ptr<probe_run> run, udp::endpoint target) {
  const auto shown =
      messages::host_port(target.address().to_string(), std::to_string(target.port()));
  const auto socket = std::make_shared<udp::socket>(run->environment().io());
  run->on_abort([socket] {
    error_code ignored;
    socket->close(ignored);
  });
  error_code error;
  socket->connect(target, error);  // of a datagram: no waiting
  if (error)
    co_return go_dial_error("udp", shown, error);
  std::tie(error, std::ignore) = co_await socket->async_send(asio::buffer("", 0), as_result);
  std::array<char, 1> answer{};
  if (!error)
    std::tie(error, std::ignore) = co_await socket->async_receive(asio::buffer(answer), as_result);
  if (error && !run->timed_out())
    co_return go_stream_error("read udp", shown, error);
  co_return "";
}

asio::awaitable<check_result> look_by_udp(std::shared_ptr<probe_run> run,
                                          std::shared_ptr<const CheckDefinition> definition) {
  const auto& address = definition->udp();
  const auto peer = split_host_port(address);
  if (!peer)
    co_return critical("dial udp: " + peer.error().detail);
  const auto found = co_await run->resolve(peer->host, "udp");
  if (!found.error.empty())
    co_return critical(found.error);
  udp::endpoint target(found.list.front(), port_number(peer->port));
  auto error = co_await send_datagram(run, target);
  // Only on this host: elsewhere, the silence of a second address would hide the refusal.
  const auto& other = found.list.back();
  if (!error.empty() && other != target.address() &&
      (other.is_loopback() || other.is_unspecified()) && !run->is_over()) {
    target.address(other);
    const auto second = co_await send_datagram(run, target);
    if (second.empty())
      error.clear();
  }
  if (!error.empty())
    co_return critical(std::move(error));
  co_return passing(fmt::format("UDP connect {}: Success", address));
}

}  // namespace

udp_probe::udp_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_by_udp, definition, environment) {}

}  // namespace troupe::actors
