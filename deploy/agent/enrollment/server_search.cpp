#include "deploy/agent/enrollment/server_search.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <utility>

#include <netdb.h>

#include "actors/rpc/consul/transfers.hpp"
#include "actors/rpc/transport/enrolling.hpp"
#include "actors/system/target_url.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/cloud_join/discovery.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

result<std::vector<std::string>> ip_addresses_of_host(const std::string& host) {
  // A misspelt cloud auto-join entry, which may hold credentials.
  if (host.find('=') != std::string::npos)
    return failure{errc::io, "a server address contains '=', but no provider="};
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int why = getaddrinfo(host.c_str(), nullptr, &hints, &found); why != 0)
    return failure{errc::io, "lookup " + host + ": " + gai_strerror(why)};
  std::vector<std::string> all;
  for (const auto* each = found; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) == 0)
      all.emplace_back(text.data());
  }
  freeaddrinfo(found);
  return all;
}

// A dead address must not hide why a live server failed.
int relevance_of_failure(const failure& why) {
  using enum messages::error_reason;
  if (why.code != errc::io)
    return why.code == errc::forbidden ? 4 : 3;
  if (why.reason == certificate_unverified)
    return 2;
  return why.reason == handshake_failed || why.reason == handshake_rejected ? 1 : 0;
}

class server_search {
 public:
  server_search(const server_sources& sources, const actors::link::dial_plan& plan,
                const messages::EnrollRequest& request, const cancel_check& is_canceled)
      : sources_(sources),
        plan_(plan),
        request_(request),
        is_canceled_(is_canceled),
        race_(plan, request) {}

  // IP addresses come first, so that they wait for neither DNS nor a cloud API.
  result<messages::Enrolled> run() {
    for (const bool is_literal : {true, false}) {
      for (const auto& entry : sources_.rpc) {
        if (is_ip_endpoint(entry) == is_literal)
          add_entry(entry, false);
      }
      for (const auto& entry : sources_.gossip) {
        if (is_ip_endpoint(entry) == is_literal)
          add_entry(entry, true);
      }
    }
    while (!race_.is_over() && !is_done())
      advance(poll_interval);
    return std::move(best_);
  }

 private:
  static constexpr std::chrono::milliseconds poll_interval{10};

  bool is_done() const { return best_.has_value() || is_canceled_(); }

  void add_entry(const std::string& entry, bool is_gossip) {
    while (!is_ip_endpoint(entry) && !race_.is_stalled() && !is_done())
      advance(poll_interval);
    if (is_done())
      return;
    const auto add_all = [&](const std::vector<std::string>& addresses) {
      for (const auto& each : addresses)
        add_address(each, is_gossip);
    };
    // Discovery polls this while it waits, which keeps the earlier attempts going.
    const auto keep_racing = [this] {
      if (!is_done())
        advance({});
      return is_done();
    };
    if (cloud_join::is_cloud_entry(entry))
      return add_all(
          cloud_join::discover(entry, "enrollment", keep_racing, {.on_progress = add_all}));
    if (!entry.starts_with(asks_program))
      return add_address(entry, is_gossip);
    if (const auto printed = program_addresses(entry.substr(asks_program.size()), keep_racing))
      add_all(*printed);
    else
      note(failure{errc::io, "the program of exec= failed: " + printed.error().detail});
  }

  void add_address(const std::string& address, bool is_gossip) {
    const auto hosts = ip_addresses_of_host(host_of_address(address));
    if (!hosts)
      return note(hosts.error());
    for (const auto& host : *hosts) {
      if (!is_gossip) {
        race_.add({host, port_of(address)});
        continue;
      }
      for (const auto& known : sources_.rpc)
        race_.add({host, port_of(known)});
      race_.add({host, port_of({})});
    }
  }

  std::uint16_t port_of(const std::string& address) const {
    const auto split = actors::split_host_port(address);
    return split ? actors::port_number(split->port)
                 : static_cast<std::uint16_t>(sources_.default_port);
  }

  void advance(std::chrono::milliseconds wait) {
    for (auto& [server, response] : race_.advance(wait)) {
      // Without gossip, the server's program is unknown. Consul ends a handshake like this.
      if (!response && response.error().reason == messages::error_reason::handshake_rejected) {
        plan_.to = server;
        response = actors::consul::enroll_at(plan_, request_, response.error());
      }
      if (response)
        best_ = std::move(response);
      else
        note(with_detail(response.error(),
                         to_text(server) + ": " + messages::text_of(response.error())));
    }
  }

  void note(failure why) {
    if (!best_ && relevance_of_failure(why) >= relevance_of_failure(best_.error()))
      best_ = std::move(why);
  }

  const server_sources& sources_;
  actors::link::dial_plan plan_;
  const messages::EnrollRequest& request_;
  const cancel_check& is_canceled_;
  actors::link::enrollment_race race_;
  result<messages::Enrolled> best_ = failure{errc::io, "no server addresses"};
};

}  // namespace

std::string host_of_address(const std::string& address) {
  const auto split = actors::split_host_port(address);
  return split ? split->host : std::string(messages::without_brackets(address));
}

result<messages::Enrolled> request_enrollment(const server_sources& sources,
                                              const actors::link::dial_plan& plan,
                                              const messages::EnrollRequest& request,
                                              const cancel_check& is_canceled) {
  return server_search(sources, plan, request, is_canceled).run();
}

}  // namespace troupe::agent
