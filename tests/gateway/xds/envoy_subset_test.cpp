// messages/envoy/*.proto against the descriptors of Envoy's whole API.
#include <fstream>
#include <string>

#include <google/protobuf/descriptor.pb.h>
#include <gtest/gtest.h>

#include "gateway/xds/resources/envoy_json.hpp"
#include "tests/paths.hpp"

namespace troupe::gateway::xds {
namespace {

namespace protobuf = google::protobuf;

void compare_enum(const protobuf::EnumDescriptor& ours, const protobuf::EnumDescriptor& real) {
  for (int i = 0; i < ours.value_count(); ++i) {
    const auto* value = real.FindValueByName(ours.value(i)->name());
    ASSERT_NE(value, nullptr) << ours.value(i)->full_name();
    EXPECT_EQ(value->number(), ours.value(i)->number()) << value->full_name();
  }
}

std::string oneof_name(const protobuf::FieldDescriptor& field) {
  return field.real_containing_oneof() == nullptr ? "" : field.real_containing_oneof()->name();
}

void compare_field(const protobuf::FieldDescriptor& ours, const protobuf::Descriptor& owner) {
  SCOPED_TRACE(ours.full_name());
  const auto* real = owner.FindFieldByNumber(ours.number());
  ASSERT_NE(real, nullptr);
  const auto* namesake = owner.FindFieldByName(ours.name());
  EXPECT_TRUE(namesake == nullptr || namesake == real) << "it has the number of " << real->name();
  ASSERT_EQ(ours.type(), real->type());
  EXPECT_EQ(ours.label(), real->label());
  EXPECT_EQ(ours.is_map(), real->is_map());
  EXPECT_EQ(oneof_name(ours), oneof_name(*real));
  EXPECT_FALSE(real->options().deprecated());
  if (ours.message_type() != nullptr) {
    EXPECT_EQ(ours.message_type()->full_name(), real->message_type()->full_name());
  }
  if (ours.enum_type() != nullptr) {
    EXPECT_EQ(ours.enum_type()->full_name(), real->enum_type()->full_name());
  }
}

template <class Scope>
void compare_enums(const Scope& scope) {
  for (int i = 0; i < scope.enum_type_count(); ++i) {
    const auto* real = envoy_descriptors().FindEnumTypeByName(scope.enum_type(i)->full_name());
    ASSERT_NE(real, nullptr) << scope.enum_type(i)->full_name();
    compare_enum(*scope.enum_type(i), *real);
  }
}

void compare_message(const protobuf::Descriptor& ours, int& fields) {
  const auto* real = envoy_descriptors().FindMessageTypeByName(ours.full_name());
  ASSERT_NE(real, nullptr) << ours.full_name();
  for (int i = 0; i < ours.field_count(); ++i, ++fields)
    compare_field(*ours.field(i), *real);
  for (int i = 0; i < ours.nested_type_count(); ++i)
    compare_message(*ours.nested_type(i), fields);
  compare_enums(ours);
}

TEST(envoy_subset, every_field_has_envoys_number_type_label_and_oneof) {
  std::ifstream encoded(ENVOY_SUBSET, std::ios::binary);
  protobuf::FileDescriptorSet files;
  ASSERT_TRUE(files.ParseFromIstream(&encoded));
  protobuf::DescriptorPool subset;
  int fields = 0;
  for (const auto& proto : files.file()) {
    const auto* file = subset.BuildFile(proto);
    ASSERT_NE(file, nullptr) << proto.name();
    if (!proto.name().starts_with("messages/envoy/"))
      continue;
    for (int i = 0; i < file->message_type_count(); ++i)
      compare_message(*file->message_type(i), fields);
    compare_enums(*file);
  }
  EXPECT_GT(fields, 300);
}

}  // namespace
}  // namespace troupe::gateway::xds
