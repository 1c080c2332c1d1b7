#include "actors/health_prober/probes/probe_run.hpp"

#include <exception>
#include <utility>

#include <boost/asio/co_spawn.hpp>

#include "actors/health_prober/probes/dialer.hpp"
#include "actors/system/go_words.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// An answer is there, or the run's time is over.
constexpr auto until_cancelled = std::chrono::steady_clock::time_point::max();

}  // namespace

probe_run::probe_run(probe_environment& environment, std::chrono::nanoseconds timeout)
    : environment_(&environment),
      deadline_(environment.io(), timeout),
      looked_up_(environment.io(), until_cancelled),
      socket_(environment.io()) {}

void probe_run::launch(const std::shared_ptr<probe_run>& run, asio::awaitable<check_result> work,
                       done_function done) {
  run->deadline_.async_wait([weak = std::weak_ptr(run)](const error_code& cancelled) {
    const auto self = weak.lock();
    if (cancelled || !self)
      return;
    self->timed_out_ = true;
    self->abort();
  });
  asio::co_spawn(
      run->environment_->io(), std::move(work),
      [run, done = std::move(done)](const std::exception_ptr& thrown, check_result result) {
        run->deadline_.cancel();
        run->abort();  // what a peer did not wait for may still be on its way
        run->on_abort_ = nullptr;
        if (run->abandoned_)
          return;
        if (thrown)
          result = {check_status::critical, "check failed: out of resources"};
        result.not_run = thrown || run->could_not_dial_;
        done(std::move(result));
      });
}

void probe_run::abandon() {
  abandoned_ = true;
  deadline_.cancel();
  abort();
}

void probe_run::abort() {
  looked_up_.cancel();
  error_code ignored;
  socket_.close(ignored);
  if (on_abort_)
    on_abort_();
}

asio::awaitable<probe_run::addresses> probe_run::resolve(std::string host,
                                                         std::string_view network) {
  addresses found;
  error_code error;
  const auto literal = asio::ip::make_address(host, error);
  if (!error) {
    found.list.push_back(literal);
    // As in Go, "::" is this host in either family.
    if (literal.is_v6() && literal.is_unspecified())
      found.list.emplace_back(asio::ip::address_v4::any());
    co_return found;
  }
  if (host.empty()) {
    found.list.emplace_back(asio::ip::address_v4::loopback());
    found.list.emplace_back(asio::ip::address_v6::loopback());
    co_return found;
  }
  found_ = {};
  environment_->names().find(host, [weak = weak_from_this()](const found_addresses& answer) {
    if (const auto self = weak.lock()) {
      self->found_ = answer;
      self->looked_up_.cancel();
    }
  });
  if (!timed_out_ && !abandoned_)
    co_await looked_up_.async_wait(as_result);
  if (found_.list.empty())
    found.error =
        go_lookup_error(network, host, found_.error ? found_.error : asio::error::timed_out);
  found.list = std::move(found_.list);
  co_return found;
}

asio::awaitable<std::string> probe_run::dial(host_and_port peer) {
  const auto self = shared_from_this();
  const auto found = co_await resolve(peer.host, "tcp");
  if (found.list.empty())
    co_return found.error;
  if (timed_out_ || abandoned_)
    co_return go_dial_error("tcp", messages::host_port(peer.host, peer.port),
                            asio::error::timed_out);
  std::vector<tcp::endpoint> targets;
  const auto& allowed = environment_->targets();
  for (const auto& address : found.list) {
    // An unspecified address leads to this host.
    if (allowed.allows_all() || (!address.is_unspecified() && allowed.allows(address.to_string())))
      targets.emplace_back(address, port_number(peer.port));
  }
  could_not_dial_ = targets.empty();
  if (targets.empty())
    co_return "dial tcp " + messages::host_port(peer.host, peer.port) +
        ": the address is outside external_checks.allowed_cidrs";
  const auto attempt = std::make_shared<dialer>(environment_->io(), targets, deadline_.expiry());
  on_abort_ = [attempt] { attempt->abort(); };
  auto connected = co_await attempt->dial();
  on_abort_ = nullptr;
  // What was connected as the time ran out is not taken over: nothing would end it any more.
  if (connected && !timed_out_ && !abandoned_) {
    socket_ = *std::move(connected);
    error_code gone;
    const auto at = socket_.remote_endpoint(gone);
    peer_ = messages::host_port(at.address().to_string(), peer.port);
    co_return "";
  }
  could_not_dial_ = attempt->error() == asio::error::no_descriptors;
  const auto& at = connected ? targets.front() : attempt->failed_at();
  co_return go_dial_error("tcp", messages::host_port(at.address().to_string(), peer.port),
                          timed_out_ ? asio::error::timed_out : attempt->error());
}

}  // namespace troupe::actors
