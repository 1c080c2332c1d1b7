#include "deploy/agent/migrate/server_probe.hpp"

#include <optional>
#include <utility>

#include <boost/asio/write.hpp>

#include "actors/net/tls_stream.hpp"
#include "actors/rpc/consul/dial.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/config/agent_tls_contexts.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::agent::migrate {

namespace {

namespace rpc = actors::consul;

constexpr std::chrono::seconds probe_timeout{10};

// `start` gets a callback for its result.
template <class T, class Start>
messages::result<T> run_until_done(boost::asio::io_context& io, Start start) {
  const auto outcome = std::make_shared<std::optional<messages::result<T>>>();
  start([outcome](messages::result<T> given) { outcome->emplace(std::move(given)); });
  const auto deadline = actors::steady_now() + probe_timeout;
  for (io.restart(); !*outcome;) {
    if (io.run_one_until(deadline) == 0)
      return messages::failure{messages::errc::timed_out, "no response from the server"};
  }
  return std::move(**outcome);
}

}  // namespace

messages::result<void> server_probe::connect(const std::string& address) {
  const auto& tls = config_.resolved_tls;
  const auto contexts = load_tls_contexts(config_, tls, config_.data_dir);
  if (!contexts)
    return contexts.error();
  const auto to = messages::split_optional_port(address, 0);
  if (!to)
    return messages::failure{messages::errc::bad_request, "invalid address"};
  actors::link::dial_plan plan{
      {std::string(to->first), to->second}, config_.bind_addr, {}, probe_timeout};
  if (tls.seals_links)
    plan.make_stream = actors::net::dial_tls(
        std::make_shared<actors::latest<actors::net::tls_context>>(contexts->rpc_client),
        tls.checks_server_names ? server_name_of(config_.datacenter, config_.domain) : "");
  const bool enrolls = config_.enrollment.wanted;
  auto dialed = run_until_done<actors::link::connected>(io_, [&](auto done) {
    rpc::dial(io_, plan, enrolls ? rpc::connection_type::auto_encrypt : rpc::connection_type::yamux,
              tls.seals_links, done);
  });
  if (!dialed)
    return dialed.error();
  if (enrolls)  // the first byte of a call completes the handshake
    return run_until_done<void>(io_, [&](auto done) {
      const auto stream =
          std::make_shared<actors::net::async_stream>(io_, std::move(dialed->stream));
      boost::asio::async_write(*stream, boost::asio::buffer("\x82", 1),
                               [stream, done](const boost::system::error_code& why, std::size_t) {
                                 done(why ? messages::failure{messages::errc::io, why.message()}
                                          : messages::result<void>());
                               });
    });
  if (connection_)
    connection_->close();
  connection_ = std::make_shared<rpc::connection>(io_, std::move(dialed->stream));
  connection_->start({[](bool) {}, [](const messages::failure&) {}});
  return {};
}

rpc::call_result server_probe::send(rpc::exchange::call request) {
  return run_until_done<std::string>(io_, [&](auto done) {
    connection_->call(std::move(request), {},
                      [done](const auto& response, bool) { done(*response); });
  });
}

messages::result<rpc::value> server_probe::call(std::string method, rpc::value arguments) {
  rpc::set(arguments, "Datacenter", config_.datacenter);
  const auto response = send({{}, std::move(method), std::move(arguments)});
  return response ? messages::msgpack::decoder(*response).next() : response.error();
}

messages::result<void> server_probe::translate(std::unique_ptr<rpc::Message> request,
                                               rpc::Message& response) {
  const rpc::local_agent agent{
      config_.node_name, config_.datacenter, {}, config_.primary_datacenter};
  rpc::exchange calls(agent, std::move(request), response, version);
  auto step = calls.run();
  for (; !step.outcome; step = calls.run()) {
    for (const auto& each : step.calls)
      calls.on_response(each.key, std::make_shared<const rpc::call_result>(send(each)));
  }
  if (!*step.outcome)
    return step.outcome->error();
  if (!response.ParseFromString(**step.outcome))
    return messages::failure{messages::errc::failed, "the response has text that is not UTF-8"};
  return {};
}

}  // namespace troupe::agent::migrate
