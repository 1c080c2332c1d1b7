#include <limits>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "gateway/http/acl/acl.hpp"

namespace troupe::gateway::acl_endpoint_cases {
namespace {

using ::testing::HasSubstr;

api_request key_question() {
  api_request request;
  request.token = "secret";
  request.query = {{"resource", "key"}, {"access", "read"}};
  request.body = R"([{"Resource": "key", "Access": "read"}])";
  return request;
}

TEST(acl_endpoints, treat_an_expired_token_as_deleted) {
  const std::pair<std::int64_t, unsigned> cases[] = {
      {0, 200}, {1, 403}, {std::numeric_limits<std::int64_t>::max(), 200}};
  const auto request = key_question();
  for (const auto& [expiration, status] : cases) {
    m::AclRights rights;
    rights.set_known(true);
    rights.set_expiration_time(expiration);
    EXPECT_EQ(acl_why::render(rights, request).status, status);
    EXPECT_EQ(acl_authorize::render(rights, request).status, status);
    m::AclTokens tokens;
    tokens.add_tokens()->set_expiration_time(expiration);
    EXPECT_EQ(acl_token_self::render(tokens, request).status, status);
    EXPECT_EQ(acl_token_list::render(tokens, request).body == "[]", status == 403);
  }
}

TEST(acl_endpoints, prefer_the_servers_default_policy) {
  auto request = key_question();
  request.acl_default_policy = "allow";
  m::AclRights rights;
  rights.set_known(true);
  EXPECT_THAT(acl_why::render(rights, request).body, HasSubstr(R"("Allowed":true)"));
  rights.mutable_settings()->set_enabled(true);
  EXPECT_THAT(acl_why::render(rights, request).body, HasSubstr(R"("Allowed":false)"));
  EXPECT_THAT(acl_authorize::render(rights, request).body, HasSubstr(R"("Allow":false)"));
}

}  // namespace
}  // namespace troupe::gateway::acl_endpoint_cases
