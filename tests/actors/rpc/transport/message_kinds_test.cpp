#include "actors/rpc/transport/message_kinds.hpp"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "messages/command.pb.h"
#include "messages/proposal.pb.h"

namespace troupe::actors::link {
namespace {

template <class Request>
std::string name_on_link(const std::string& text) {
  Request request;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
  const auto* kind = find_kind(typeid(Request));
  auto name = feature_level_name(*kind, &request);
  EXPECT_EQ(find_kind(name.empty() ? kind->name : name), kind);
  return name;
}

TEST(message_kinds, a_request_of_level_10_has_a_name_that_older_servers_refuse) {
  for (const auto* command : {"acl { policy_set { policy { rules: 'key ${name}' } } }",
                              "acl { auth_method_set { method { type: 'oidc' } } }",
                              "ca_update { pending_key: 'key' }", "kv_quota {}"}) {
    EXPECT_EQ(name_on_link<messages::Propose>(std::string("command {") + command + "}"),
              "ProposeAtLevel10")
        << command;
  }
  EXPECT_EQ(name_on_link<messages::CaConfigure>("csr {}"), "CaConfigureAtLevel10");
  EXPECT_EQ(find_kind(std::string("ProposeAtLevel99")), nullptr);
}

TEST(message_kinds, a_request_that_0_13_0_knows_keeps_its_name) {
  for (const auto* command :
       {"acl { policy_set { policy { name: 'a' } } }", "ca_update {}", "kv {}", "kv_tracking {}"})
    EXPECT_EQ(name_on_link<messages::Propose>(std::string("command {") + command + "}"), "");
  EXPECT_EQ(name_on_link<messages::CaConfigure>("only_first: true"), "");
}

}  // namespace
}  // namespace troupe::actors::link
