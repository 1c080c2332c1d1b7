// Commands that only RPC can carry. The HTTP API is covered by test_write_permissions.py.
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/writes.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::actors::router {
namespace {

class write_permissions_test : public testing::Test, public access_control {
 protected:
  write_permissions_test() {
    stored.run(
        parse(R"(command { register { node: "a" id: "1" service { id: "db1" service: "db" } } })")
            .command());
  }

  m::result<caller_ptr> find(const m::RequestContext&) override { return unknown_token(true); }
  const storage::environment* state() const override { return &stored.machine().state(); }

  static m::Propose parse(const std::string& text) {
    m::Propose request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    return request;
  }
  std::string decide(const std::string& rules, const std::string& request) {
    m::AclRights rights;
    rights.add_sources()->set_rules(rules);
    const auto who = caller_with(rights, false);
    const auto outcome = refuse_forbidden(parse(request), {*who, *this});
    if (!outcome)
      return "proposed";
    return *outcome ? "answered" : "denied";
  }

  troupe::tests::temporary_directory directory;
  mutable storage::tests::replica stored{directory.path()};
};

TEST_F(write_permissions_test, internal_commands_are_for_servers_only) {
  for (const std::string kind :
       {"ca_root", "ca_update", "join_token_use", "reap_tombstones", "coordinates"}) {
    const auto command = "command { " + kind + " {} }";
    const std::string rules = "operator = \"write\"\nacl = \"write\"";
    EXPECT_EQ(decide(rules, command), "denied");
    EXPECT_EQ(decide(rules, "context { other_node {} }" + command), "denied");
    EXPECT_EQ(decide(rules, "context { other_node { server: true } }" + command), "proposed");
  }
  EXPECT_EQ(decide(R"(operator = "write")", "command { autopilot {} }"), "proposed");
  EXPECT_EQ(decide(R"(operator = "write")", "command { node_trust {} }"), "denied");
  EXPECT_EQ(decide(R"(acl = "write")", "command { node_trust {} }"), "proposed");
}

TEST_F(write_permissions_test, a_batch_is_authorized_with_the_rows_that_it_creates_and_moves) {
  const auto batch = [&](const std::string& last) {
    return decide(R"(node_prefix "" { policy = "write" } service "web" { policy = "write" })",
                  R"(command { registrations {
                       requests { node: "b" id: "1" }
                       requests { node: "c" id: "1" service { id: "web1" service: "web" } }
                       requests { node: "C" skip_node_update: true )" +
                      last + "}}}");
  };
  EXPECT_EQ(batch(R"(checks { check_id: "x" service_id: "web1" })"), "proposed");
  EXPECT_EQ(batch(R"(checks { check_id: "x" service_id: "db1" })"), "denied");
  EXPECT_EQ(batch(R"(service { id: "DB1" service: "web" })"), "denied");
}

TEST_F(write_permissions_test, an_agent_is_told_that_a_missing_row_needs_no_removal) {
  const std::string agent = "context { other_node {} }";
  const std::string missing = R"(command { deregister { node: "a" service_id: "gone" } })";
  EXPECT_EQ(decide("", agent + missing), "answered");
  EXPECT_EQ(decide("", missing), "denied");
  EXPECT_EQ(decide("", agent + R"(command { deregister { node: "a" service_id: "db1" } })"),
            "denied");
}

}  // namespace
}  // namespace troupe::actors::router
