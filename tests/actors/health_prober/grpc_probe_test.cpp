// The gRPC probe against a health service of the test's own.
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "http2_server.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/agent/grpc_health.pb.h"
#include "probe_fixture.hpp"
#include "scripted_server.hpp"
#include "test_certificate.hpp"

namespace troupe::actors {
namespace {

using messages::GrpcHealthResponse;

http2_message health_service(const http2_message& request) {
  static const std::map<std::string, GrpcHealthResponse::ServingStatus> services{
      {"", GrpcHealthResponse::SERVING},
      {"db", GrpcHealthResponse::NOT_SERVING},
      {"a/b", GrpcHealthResponse::SERVING}};
  messages::GrpcHealthRequest question;
  const bool is_sound = request.headers.at(":path") == "/grpc.health.v1.Health/Check" &&
                        request.headers.at("content-type") == "application/grpc" &&
                        request.body.size() >= 5 &&
                        question.ParseFromString(request.body.substr(5));
  http2_message answer;
  answer.headers = {{":status", "200"}, {"content-type", "application/grpc"}};
  const auto found = services.find(question.service());
  if (!is_sound || found == services.end()) {
    answer.headers["grpc-status"] = is_sound ? "5" : "3";
    answer.headers["grpc-message"] = "unknown%20service";
    return answer;
  }
  GrpcHealthResponse status;
  status.set_status(found->second);
  const auto message = status.SerializeAsString();
  answer.body = std::string(4, '\0') + static_cast<char>(message.size()) + message;
  answer.trailers = {{"grpc-status", "0"}};
  return answer;
}

class grpc_probe_test : public probe_fixture {
 protected:
  static messages::CheckDefinition to(const std::string& target) {
    messages::CheckDefinition definition;
    definition.set_grpc(target);
    return definition;
  }
};

TEST_F(grpc_probe_test, passes_only_where_the_server_says_serving) {
  http2_server server(io_, health_service);
  const auto at = server.address();
  EXPECT_EQ(run(to(at)), (check_result{check_status::passing, "gRPC check " + at + ": success"}));
  EXPECT_EQ(run(to(at + "/a/b")),
            (check_result{check_status::passing, "gRPC check " + at + "/a/b: success"}));
  EXPECT_EQ(run(to(at + "/db")), (check_result{check_status::critical,
                                               "gRPC " + at + "/db serving status: NOT_SERVING"}));
  EXPECT_EQ(
      run(to(at + "/no")),
      (check_result{check_status::critical, "rpc error: code = NotFound desc = unknown service"}));
}

TEST_F(grpc_probe_test, tells_failures_in_gos_words) {
  EXPECT_EQ(run(to("127.0.0.1:1")),
            (check_result{check_status::critical,
                          "rpc error: code = Unavailable desc = connection error: desc = "
                          "\"transport: Error while dialing: dial tcp 127.0.0.1:1: connect: "
                          "connection refused\""}));
}

TEST_F(grpc_probe_test, gives_up_at_its_timeout) {
  scripted_server silent(io_, [](const auto&) { return std::nullopt; });
  auto definition = to(silent.address());
  definition.set_timeout(std::chrono::nanoseconds{std::chrono::milliseconds{200}}.count());
  EXPECT_EQ(run(definition).output,
            "rpc error: code = DeadlineExceeded desc = context deadline exceeded");
}

TEST_F(grpc_probe_test, is_critical_where_nobody_speaks_http2) {
  scripted_server old(io_, [](const auto&) { return "HTTP/1.1 400 Bad Request\r\n\r\n"; });
  const auto result = run(to(old.address()));
  EXPECT_EQ(result.status, check_status::critical);
  EXPECT_EQ(result.output.find("rpc error: code = Unavailable desc = connection error"), 0U)
      << result.output;
}

TEST_F(grpc_probe_test, speaks_tls_where_wanted) {
  const test_certificate certificate;
  const auto tls = certificate.server_context();
  http2_server server(io_, health_service, tls.get());
  auto definition = to(server.address());
  definition.set_grpc_use_tls(true);
  EXPECT_EQ(run(definition).status, check_status::critical) << "an unknown authority";
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition).output, "gRPC check " + server.address() + ": success");
}

}  // namespace
}  // namespace troupe::actors
