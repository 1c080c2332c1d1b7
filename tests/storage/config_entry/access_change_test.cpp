#include "storage/config_entry/access_change.hpp"

#include <string>

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace troupe::storage::tests::access_change_cases {
namespace {

// Null: no entry.
bool reduces(const std::string& kind, const char* before, const char* after) {
  const auto entry = [&](const char* fields) {
    messages::ConfigEntry parsed;
    EXPECT_TRUE(fields == nullptr || google::protobuf::TextFormat::ParseFromString(
                                         kind + " { name: 'web' " + fields + "}", &parsed));
    return parsed;
  };
  return may_reduce_access(entry(before), entry(after));
}

TEST(may_reduce_access, counts_an_intention_unless_it_only_allows) {
  const std::string kind = "service_intentions";
  const auto* allow = "sources { name: 'a' action: 'allow' }";
  const auto* deny = "sources { name: 'a' action: 'deny' }";
  const auto* by_path = "sources { name: 'a' permissions { action: 'allow' } }";
  EXPECT_FALSE(reduces(kind, nullptr, allow));
  EXPECT_FALSE(reduces(kind, deny, allow));
  EXPECT_FALSE(reduces(kind, deny, nullptr));
  EXPECT_FALSE(reduces(
      kind, deny, "sources { name: 'b' action: 'allow' } sources { name: 'a' action: 'deny' }"));
  EXPECT_TRUE(reduces(kind, nullptr, deny));
  EXPECT_TRUE(reduces(kind, nullptr, by_path));
  EXPECT_TRUE(reduces(kind, allow, nullptr));
  EXPECT_TRUE(reduces(kind, allow, deny));
  EXPECT_TRUE(reduces(kind, by_path, "sources { name: 'a' permissions { action: 'deny' } }"));
  EXPECT_TRUE(reduces(kind, allow, "sources { name: 'a' peer: 'p' action: 'allow' }"));
  EXPECT_TRUE(reduces(kind, allow,
                      "sources { name: 'a' action: 'allow' } jwt { providers { name: 'idp' } }"));
}

TEST(may_reduce_access, ignores_tuning_and_new_exports) {
  EXPECT_FALSE(reduces("service_defaults", nullptr, "local_connect_timeout_ms: 5 expose {}"));
  EXPECT_TRUE(reduces("service_defaults", "mutual_tls_mode: 'permissive'", nullptr));
  EXPECT_TRUE(reduces("service_defaults", "protocol: 'http'", "protocol: 'tcp'"));
  EXPECT_FALSE(reduces("service_resolver", "", nullptr));
  EXPECT_FALSE(reduces("exported_services", nullptr, ""));
  EXPECT_TRUE(reduces("exported_services", "", nullptr));
}

}  // namespace
}  // namespace troupe::storage::tests::access_change_cases
