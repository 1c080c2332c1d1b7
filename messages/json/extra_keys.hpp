// Keys that Consul accepts in a request and that no field of ours stores.
#pragma once

#include <cstdint>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::messages::json {

enum class extra_key : std::uint8_t {
  unknown,
  read_only,   // part of an object that was read and is written back
  ignored,     // the sender may expect an effect, so it is reported
  only_empty,  // ignoring a value would change what the request does
  tenancy,     // a namespace or partition
};

extra_key classify_extra_key(const google::protobuf::Descriptor& type, std::string_view key);

// Whether the type's keys may be snake_case in every request.
bool accepts_snake_case(const google::protobuf::Descriptor& type);

}  // namespace troupe::messages::json
