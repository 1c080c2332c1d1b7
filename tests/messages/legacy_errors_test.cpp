// The texts are those of troupe 0.10.0 and 0.11.0 and of Consul 1.14. Never reword them.
#include "messages/legacy_errors.hpp"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "messages/acl/reasons.hpp"
#include "messages/gossip/reasons.hpp"
#include "messages/mesh/reasons.hpp"

namespace troupe::messages::legacy_error_cases {
namespace {

using enum error_reason;

struct released_error {
  error_reason reason;
  int status;
  std::string text;
};

const std::vector<released_error> released = {
    {token_not_found, 403, "ACL not found"},
    {token_not_found, 403, "rpc error making call: rpc error making call: ACL not found"},
    {token_not_found, 403,
     "ACL system must be bootstrapped before making any requests that require authorization: ACL "
     "not found"},
    {reasons::requested_token_not_found, 403, "token does not exist: ACL not found"},
    {reasons::auth_method_not_found, 403, "ACL not found: auth method \"x\" not found"},
    {permission_denied, 403, "Permission denied"},
    {permission_denied, 403,
     "Permission denied: token with AccessorID '00000000-0000-0000-0000-000000000002' lacks "
     "permission 'acl:write'"},
    {permission_denied, 403,
     "Permission denied: anonymous token lacks permission 'acl:write'. The anonymous token is used "
     "implicitly when a request does not specify a token."},
    {acl_unavailable, 403,
     "Permission denied: no server resolved the ACL token (see acl.down_policy)"},
    {acl_unavailable, 403,
     "Permission denied: the ACL token is not cached here, and the primary datacenter is "
     "unreachable (see acl.down_policy)"},
    {no_leader, 500, "No cluster leader"},
    {no_leader, 500, "No known Consul servers"},
    {overloaded, 429,
     "the agent or its server is overloaded and did not run the request, try again later"},
    {rate_limited, 429, "RPC rate limit exceeded"},
    {rate_limited, 429, "rate limit exceeded, try again later or against a different server"},
    {rate_limited, 503,
     "rate limit exceeded for operation that can only be performed by the leader, try again later"},
    {reasons::intention_exists, 500, "Sources[1] defines \"a\" more than once"},
    {reasons::intention_not_legacy, 500,
     "cannot use legacy intention API to edit intentions with a destination of \"b\" after editing "
     "them via a service-intentions config entry"},
    {reasons::gossip_not_encrypted, 500, "Keyring is empty (encryption not enabled)"},
    {none, 404, "Requested policy does not exist: ACL not found"},
};

TEST(legacy_errors, released_texts_have_their_reasons) {
  for (const auto& [reason, status, text] : released) {
    SCOPED_TRACE(text);
    EXPECT_EQ(response_reason("", status, text), reason);
    EXPECT_EQ(legacy_reason({status == 403 ? errc::forbidden : errc::failed, text}), reason);
    EXPECT_EQ(result_reason(0, text), reason);
  }
}

TEST(legacy_errors, a_quoted_text_has_no_effect) {
  const std::string denial = "Permission denied: anonymous token lacks permission 'key:read' on ";
  for (const auto& [reason, status, text] : released) {
    SCOPED_TRACE(text);
    EXPECT_EQ(response_reason("", 403, denial + text), permission_denied);
    EXPECT_EQ(response_reason("", status, "unknown service\xff\n" + text), none);
    EXPECT_EQ(response_reason("", status == 403 ? 500 : 403, text), none);
  }
  EXPECT_EQ(response_reason("", 403, denial + "\xff\n"), permission_denied);
}

TEST(legacy_errors, a_reason_that_was_sent_wins) {
  EXPECT_EQ(response_reason("none", 403, "ACL not found"), none);
  EXPECT_EQ(response_reason("of_a_later_version", 403, "ACL not found"), none);
  EXPECT_EQ(response_reason("acl_unavailable", 403, "ACL not found"), acl_unavailable);
  EXPECT_EQ(result_reason(static_cast<unsigned>(no_leader), "ACL not found"), no_leader);
  EXPECT_EQ(problem_reason("none", "dc2 has no mesh gateway"), none);
}

TEST(legacy_errors, a_bare_denial_of_a_login_means_that_no_rule_matched) {
  failure why{errc::forbidden, "Permission denied"};
  why.reason = legacy_reason(why);
  EXPECT_EQ(login_reason(why), reasons::no_binding_rule);
}

TEST(legacy_errors, problems_of_a_proxy_have_their_reasons) {
  EXPECT_EQ(problem_reason("", "the token lacks node:read for its instances"), permission_denied);
  EXPECT_EQ(problem_reason("", "no peering \"a\" is established and usable in the mesh"),
            reasons::no_peering);
  EXPECT_EQ(
      problem_reason("", "the peer does not export it as a mesh service, or has no mesh gateway"),
      reasons::not_exported);
  EXPECT_EQ(problem_reason("", "dc2 has no mesh gateway"), reasons::no_mesh_gateway);
  EXPECT_EQ(problem_reason("", "waiting for dc2 has no mesh gateway"), none);
}

}  // namespace
}  // namespace troupe::messages::legacy_error_cases
