// A time keeps the zone offset that it was written with if its message has an internal int32 field
// `<name>_utc_offset`, in minutes east of UTC. Every other time is returned in UTC.
#pragma once

#include <google/protobuf/message.h>

namespace troupe::messages {

// Null: it has none.
inline const google::protobuf::FieldDescriptor* utc_offset_field(
    const google::protobuf::FieldDescriptor& time) {
  return time.containing_type()->FindFieldByName(time.name() + "_utc_offset");
}

// Both take the result of utc_offset_field().
inline int utc_offset_in(const google::protobuf::Message& message,
                         const google::protobuf::FieldDescriptor* offset) {
  return offset == nullptr ? 0 : message.GetReflection()->GetInt32(message, offset);
}
inline void set_utc_offset(google::protobuf::Message& message,
                           const google::protobuf::FieldDescriptor* offset, int minutes) {
  if (offset != nullptr)
    message.GetReflection()->SetInt32(&message, offset, minutes);
}

}  // namespace troupe::messages
