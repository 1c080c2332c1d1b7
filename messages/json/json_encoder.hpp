// Writes a message by its plan. Never decides what a field is called or when it is left out: that
// is json_plan.hpp.
#pragma once

#include <string>

#include <google/protobuf/message.h>

#include "messages/json/json_plan.hpp"

namespace troupe::messages::json {

struct style {
  bool pretty = false;
  int depth = 0;            // how deep the message stands in what is written
  bool null_lists = false;  // an empty list is null, where its field does not say otherwise
  bool as_given = false;    // only what is set, and secrets as they are: for whom it is meant
};
inline constexpr style compact{};

void append_message(std::string& out, const google::protobuf::Message& message,
                    const message_plan& plan, style how);

// Only its fields, inside an object that is open. `first`: nothing stands in it yet.
void append_fields(std::string& out, const google::protobuf::Message& message,
                   const message_plan& plan, style how, bool& first);

}  // namespace troupe::messages::json
