#include "gateway/xds/resources/resource_set.hpp"

#include <string>

#include <google/protobuf/struct.pb.h>
#include <gtest/gtest.h>

namespace troupe::gateway::xds {
namespace {

TEST(resource_set, equal_maps_give_equal_bytes_in_any_order) {
  google::protobuf::Struct rising;
  google::protobuf::Struct falling;
  for (int i = 0; i < 50; ++i) {
    (*rising.mutable_fields())[std::to_string(i)].set_number_value(i);
    (*falling.mutable_fields())[std::to_string(49 - i)].set_number_value(49 - i);
  }
  google::protobuf::Any packed;
  pack(falling, packed);
  EXPECT_EQ(packed.value(), serialized(rising));
  EXPECT_TRUE(packed.Is<google::protobuf::Struct>());
}

}  // namespace
}  // namespace troupe::gateway::xds
