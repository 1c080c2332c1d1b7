#include "gateway/http/request_log.hpp"

#include <gtest/gtest.h>

namespace troupe::gateway::request_log_cases {
namespace {

TEST(shown_url, strikes_out_tokens_alone) {
  const std::pair<std::string, std::string> cases[] = {
      {"/v1/kv/a", "/v1/kv/a"},
      {"/v1/kv/a?raw&index=5", "/v1/kv/a?raw&index=5"},
      {"/v1/kv/a?token=secret", "/v1/kv/a?token=<hidden>"},
      {"/v1/kv/a?dc=x&token=secret&raw", "/v1/kv/a?dc=x&token=<hidden>&raw"},
      {"/v1/kv/a?tok%65n=secret", "/v1/kv/a?tok%65n=<hidden>"},
      {"/v1/kv/token=a?tokens=5", "/v1/kv/token=a?tokens=5"},
      {"/v1/acl/info/secret?dc=x", "/v1/acl/info/<hidden>?dc=x"},
      {"/v1/kv/a?Token=secret", "/v1/kv/a?Token=<hidden>"},
      {"/v1/acl/token/11111111-2222-3333-4444-555555555555/clone",
       "/v1/acl/token/11111111-<hidden>/clone"},
      {"/v1/kv/?", "/v1/kv/?"},
  };
  for (const auto& [target, shown] : cases)
    EXPECT_EQ(shown_url(target), shown);
  EXPECT_LT(shown_url("/v1/kv/" + std::string(100'000, 'a')).size(), 5000U);
}

}  // namespace
}  // namespace troupe::gateway::request_log_cases
