// Finds a oneof case of a newer version, however deeply it is nested.
#pragma once

#include <google/protobuf/message.h>

namespace troupe::messages {

// Whether some message in it has unknown fields and a oneof without a known case.
bool has_unknown_case(const google::protobuf::Message& message);

}  // namespace troupe::messages
