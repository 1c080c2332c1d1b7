#include "deploy/agent/node/voter_probe.hpp"

#include <algorithm>
#include <chrono>
#include <list>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "actors/net/tls_stream.hpp"
#include "actors/rpc/transport/frame_channel.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent {

namespace {

struct voter_probe {
  bool is_listening = false;
  bool is_empty = false;  // it has said so
  std::unique_ptr<actors::link::frame_channel> channel;
};

// With the enrolled certificate, if there is one. Certificate files of the configuration are
// unknown.
actors::link::dial_plan probe_plan(const std::string& data_dir) {
  actors::link::dial_plan plan;
  plan.own.set_protocol(actors::link::link_protocol);
  plan.own.set_oldest_protocol(actors::link::link_protocol_oldest);
  plan.own.set_node_id(messages::certificates::random_id());
  plan.own.set_node("data-dir-recover");
  plan.own.set_process(plan.own.node_id());
  const credential_files files(data_dir);
  actors::net::tls_settings tls;
  tls.ca_file = files.authorities.string();
  tls.cert_file = tls.key_file = files.certificate.string();
  if (auto context = actors::net::tls_context::make(tls, actors::net::tls_side::dials))
    plan.make_stream = actors::net::dial_tls(
        std::make_shared<actors::latest<actors::net::tls_context>>(*std::move(context)), "");
  return plan;
}

// A server responds to a ping with its state. Before 0.13.0 that had no stake and no log index.
void start_probe(boost::asio::io_context& io, actors::link::dial_plan plan, voter_probe& probe) {
  const auto on_frame = [&probe](const messages::LinkFrame& frame) {
    const auto& state = frame.state();
    probe.is_empty = state.stake() != 0 && state.cluster_id() == 0 && state.log_index() == 0;
  };
  plan.on_connected = [&probe](auto) { probe.is_listening = true; };
  actors::link::dial(io, plan,
                     [&io, &probe, on_frame](messages::result<actors::link::connected> made) {
                       if (!made)
                         return;
                       probe.channel = std::make_unique<actors::link::frame_channel>(
                           io, std::move(made->stream), actors::link::frame_limits{},
                           actors::link::frame_channel::needs{on_frame, [](const std::string&) {}});
                       messages::LinkFrame ping;
                       ping.set_ping(true);
                       probe.channel->send(ping);
                     });
}

}  // namespace

bool has_running_quorum(const messages::RaftConfiguration& servers, const std::string& data_dir,
                        const std::string& own_id) {
  constexpr std::chrono::seconds probe_timeout{2};  // covers one lost SYN
  auto plan = probe_plan(data_dir);
  boost::asio::io_context io;
  std::list<voter_probe> probes;
  int voters = 0;
  for (const auto& server : servers.servers()) {
    voters += server.non_voter() ? 0 : 1;
    const auto parts = messages::cut_port(server.address());
    const auto port = messages::parse_port(parts.port.value_or(""));
    if (server.non_voter() || server.id() == own_id || !port)
      continue;
    plan.to = {std::string(parts.host), *port};
    start_probe(io, plan, probes.emplace_back());
  }
  io.run_for(probe_timeout);
  const auto running = std::ranges::count_if(
      probes, [](const auto& probe) { return probe.is_listening && !probe.is_empty; });
  return 2 * running > voters;
}

}  // namespace troupe::agent
