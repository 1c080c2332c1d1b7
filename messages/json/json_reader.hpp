// Fills a message from a JSON value that json_scanner.hpp has accepted, as Go's decoder fills a
// struct. Never checks syntax.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "messages/json/json_codec.hpp"
#include "messages/json/json_plan.hpp"
#include "messages/result.hpp"

namespace troupe::messages::json {

// The keys that had a value and were ignored, with their parent: "Definition.Name".
using ignored_keys = std::vector<std::string>;

// As in Go, null empties a list or a map.
// Reads on after a value of the wrong kind or an unknown name, and fails with the first of them;
// `into` then holds what else there was.
result<void> read_message(std::string_view value, google::protobuf::Message& into,
                          const message_plan& plan, json_read_options options,
                          ignored_keys* ignored = nullptr);

}  // namespace troupe::messages::json
