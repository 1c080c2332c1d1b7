#include "gateway/http/kv/kv_key.hpp"

#include <string>

#include <gtest/gtest.h>

namespace troupe::gateway::kv_key_cases {
namespace {

// The text of the refusal; empty: allowed.
std::string text_of(const messages::result<void>& outcome) {
  return outcome ? std::string() : outcome.error().detail;
}

struct key_case {
  std::string key;
  std::string refusal;
};

TEST(validate_key, follows_the_recorded_rules) {
  const std::string space = "invalid key name, leading/trailing spaces are not allowed";
  const std::string traversal = "invalid key name, path traversal is not allowed";
  const key_case cases[] = {
      {" a", space},
      {"a ", space},
      {"\xc2\xa0"
       "a",
       space},
      {"a\xe3\x80\x80", space},
      {"..", traversal},
      {"../a", traversal},
      {"a/../b", traversal},
      {"a/..", traversal},
      {"a b", ""},
      {"a..b", ""},
      {"..a", ""},
      {"a/..b", ""},
      {"a\\..\\b", ""},
      {"", ""},
      {"\xc3\xa4", ""},
  };
  for (const auto& one : cases)
    EXPECT_EQ(text_of(validate_key(one.key)), one.refusal) << '[' << one.key << ']';
}

}  // namespace
}  // namespace troupe::gateway::kv_key_cases
