#include "actors/mesh/mesh_proxy/retry_hint_core.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

using namespace std::literals;

TEST(retry_hints, have_a_fixed_encoding_that_may_grow) {
  const auto bytes = "\1\0\0\x13\x88"s;
  EXPECT_EQ((retry_hint{5s, true}.encode()), bytes);
  EXPECT_EQ(retry_hint::decode(bytes + "more").encode(), bytes);
  EXPECT_EQ(retry_hint::decode(bytes.substr(0, 4)).encode(), retry_hint().encode());
}

TEST(retry_hints, timeouts_nest) {
  EXPECT_LT(nested_timeout(5s, 0s, true) + nested_timeout(5s, 0s, false), 4s);
  EXPECT_LT(nested_timeout(5s, 0s, false), nested_timeout(5s, 0s, true));
  EXPECT_EQ(nested_timeout(5s, 3s, false), 5s);
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
