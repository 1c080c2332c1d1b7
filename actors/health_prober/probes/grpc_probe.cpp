#include "actors/health_prober/probes/grpc_probe.hpp"

#include <utility>

#include <fmt/core.h>

#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/grpc_call.hpp"
#include "actors/health_prober/probes/http2_call.hpp"
#include "actors/health_prober/probes/tls.hpp"
#include "messages/agent/grpc_health.pb.h"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
using messages::CheckDefinition;
using messages::GrpcHealthRequest;
using messages::GrpcHealthResponse;

constexpr int deadline_exceeded = 4;
constexpr std::size_t message_bytes_max = std::size_t{64} << 10;  // a health answer has two bytes

// "host:port[/service]".
struct grpc_target {
  std::string server;
  std::string service;
};

grpc_target split_target(const std::string& text) {
  const auto slash = text.find('/');
  if (slash == std::string::npos)
    return {text, ""};
  return {text.substr(0, slash), text.substr(slash + 1)};
}

check_result grpc_failure(int code, const std::string& detail) {
  return {check_status::critical,
          fmt::format("rpc error: code = {} desc = {}", grpc_code_name(code), detail)};
}

check_result not_connected(const std::string& why) {
  return grpc_failure(static_cast<int>(grpc_code::unavailable),
                      fmt::format("connection error: desc = \"{}\"", why));
}

check_result grpc_result(const std::string& shown, const grpc_outcome& outcome) {
  if (outcome.code != static_cast<int>(grpc_code::ok))
    return grpc_failure(outcome.code, outcome.detail);
  GrpcHealthResponse answer;
  if (!answer.ParseFromString(outcome.message))
    return grpc_failure(static_cast<int>(grpc_code::internal),
                        "grpc: failed to unmarshal the received message");
  if (answer.status() == GrpcHealthResponse::SERVING)
    return {check_status::passing, fmt::format("gRPC check {}: success", shown)};
  const auto& name = GrpcHealthResponse::ServingStatus_Name(answer.status());
  return {check_status::critical,
          fmt::format("gRPC {} serving status: {}", shown,
                      name.empty() ? std::to_string(answer.status()) : name)};
}

asio::awaitable<check_result> look_by_grpc(std::shared_ptr<probe_run> run,
                                           std::shared_ptr<const CheckDefinition> definition) {
  const auto target = split_target(definition->grpc());
  const auto peer = split_host_port(target.server);
  if (!peer)
    co_return not_connected("transport: Error while dialing: dial tcp: " + peer.error().detail);
  const auto late = grpc_failure(deadline_exceeded, "context deadline exceeded");
  if (const auto error = co_await run->dial(*peer); !error.empty())
    co_return run->timed_out() ? late : not_connected("transport: Error while dialing: " + error);

  std::shared_ptr<byte_stream> stream;
  if (definition->grpc_use_tls()) {
    tls_options tls;
    tls.verify = !definition->tls_skip_verify();
    tls.server_name =
        definition->tls_server_name().empty() ? peer->host : definition->tls_server_name();
    tls.protocols = {"h2"};
    auto session = co_await start_tls(run, std::move(tls));
    if (!session.stream)
      co_return run->timed_out()
          ? late
          : not_connected("transport: authentication handshake failed: " + session.error);
    stream = std::move(session.stream);
  } else {
    stream = std::make_shared<layered_stream<asio::ip::tcp::socket&>>(run->socket());
  }

  GrpcHealthRequest question;
  question.set_service(target.service);
  auto request =
      grpc_request(target.server, "/grpc.health.v1.Health/Check", question.SerializeAsString());
  request.scheme = definition->grpc_use_tls() ? "https" : "http";
  http2_call call(request);
  std::string body;
  co_await carry(run, stream, call, [&body](http_response& response) {
    body += std::exchange(response.body, {});
    return body.size() > message_bytes_max;
  });
  if (run->timed_out())
    co_return late;
  const auto& response = call.response();
  if (response.code == 0)
    co_return not_connected("error reading from server: " + response.error);
  co_return grpc_result(definition->grpc(), grpc_answer(response, body));
}

}  // namespace

grpc_probe::grpc_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_by_grpc, definition, environment) {}

}  // namespace troupe::actors
