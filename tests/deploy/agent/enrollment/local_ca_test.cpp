#include "deploy/agent/enrollment/local_ca.hpp"

#include <cstdint>
#include <initializer_list>

#include <gtest/gtest.h>

#include "messages/ca/authority.hpp"

namespace troupe::agent {
namespace {

TEST(local_ca, only_credentials_without_a_valid_root_predate_a_replacement) {
  namespace certificates = messages::certificates;
  constexpr std::int64_t now = 1'800'000'000;
  const auto root_from = [](std::int64_t day) {
    return *certificates::make_root(certificates::random_root_options(now + (day * 86'400)));
  };
  const auto trusting = [](std::initializer_list<messages::CaRootSet> roots) {
    messages::OwnCredentials credentials;
    for (const auto& each : roots)
      credentials.add_authorities(each.root().root_cert());
    return credentials;
  };
  const auto valid = root_from(-1);
  for (const auto& invalid : {root_from(100), root_from(-4000)}) {
    EXPECT_TRUE(predates_replacement(trusting({invalid}), valid, now));
    EXPECT_FALSE(predates_replacement(trusting({invalid, valid}), valid, now));
    EXPECT_FALSE(predates_replacement(trusting({invalid}), invalid, now)) << "a wrong clock";
  }
  EXPECT_FALSE(predates_replacement(trusting({root_from(-2)}), valid, now)) << "a missed rotation";
}

}  // namespace
}  // namespace troupe::agent
