// Differences between keys, for a terminal. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "messages/kv/kv_history.pb.h"

namespace troupe::gateway::cli {

using difference_rows = google::protobuf::RepeatedPtrField<messages::KvDifference>;

// A line for each key, and the changed lines of a value that has several.
std::string diff_text(const difference_rows& differences, bool hides_values);
void hide_values(difference_rows& differences);
// "1 created, 2 updated, 0 deleted"
std::string diff_summary(const difference_rows& differences);
// As it is, or quoted if a terminal would not show it so.
std::string printable_key(const std::string& key);
// "a, b and 7 more", of `count` keys that begin with these.
std::string some_keys(const std::vector<std::string>& keys, std::size_t count);

}  // namespace troupe::gateway::cli
