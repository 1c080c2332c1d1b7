// The ping of HTTP/2 against servers of the test's own.
#include <string>

#include <gtest/gtest.h>

#include "http2_server.hpp"
#include "messages/agent/agent.pb.h"
#include "probe_fixture.hpp"
#include "scripted_server.hpp"
#include "test_certificate.hpp"

namespace troupe::actors {
namespace {

class h2ping_probe_test : public probe_fixture {
 protected:
  static messages::CheckDefinition to(const std::string& target, bool use_tls = false) {
    messages::CheckDefinition definition;
    definition.set_h2ping(target);
    definition.set_h2ping_use_tls(use_tls);
    return definition;
  }

  static http2_message nothing(const http2_message&) { return {}; }
};

TEST_F(h2ping_probe_test, passes_where_the_ping_comes_back) {
  http2_server server(io_, nothing);
  EXPECT_EQ(run(to(server.address())),
            (check_result{check_status::passing, "HTTP2 ping was successful"}));
}

TEST_F(h2ping_probe_test, uses_tls_unless_told_not_to) {
  const test_certificate certificate;
  const auto tls = certificate.server_context();
  http2_server server(io_, nothing, tls.get());
  auto definition = to(server.address());
  definition.clear_h2ping_use_tls();
  EXPECT_EQ(run(definition).status, check_status::critical) << "an unknown authority";
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition).output, "HTTP2 ping was successful");
}

TEST_F(h2ping_probe_test, tells_who_cannot_be_reached) {
  EXPECT_EQ(run(to("127.0.0.1:1")),
            (check_result{check_status::critical,
                          "Failed to dial to 127.0.0.1:1: dial tcp 127.0.0.1:1: connect: "
                          "connection refused"}));
}

TEST_F(h2ping_probe_test, is_critical_where_nobody_speaks_http2) {
  scripted_server old(io_, [](const auto&) { return "HTTP/1.1 400 Bad Request\r\n\r\n"; });
  const auto result = run(to(old.address()));
  EXPECT_EQ(result.status, check_status::critical);
  EXPECT_TRUE(result.output.starts_with("HTTP2 ping failed: ")) << result.output;
}

TEST_F(h2ping_probe_test, gives_up_at_its_timeout) {
  scripted_server silent(io_, [](const auto&) { return std::nullopt; });
  auto definition = to(silent.address());
  definition.set_timeout(std::chrono::nanoseconds{std::chrono::milliseconds{200}}.count());
  EXPECT_EQ(run(definition).output, "HTTP2 ping failed: context deadline exceeded");
}

}  // namespace
}  // namespace troupe::actors
