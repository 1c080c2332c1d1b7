// The intentions that would allow the observed traffic under default deny. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/commands/intention_text.hpp"

namespace troupe::gateway::cli {

using observed_rows = google::protobuf::RepeatedPtrField<messages::ObservedPair>;

struct suggestions {
  std::vector<messages::Intention> to_create;  // by destination and source
  std::vector<std::string> notes;              // on pairs that get none; one line each
};

suggestions suggest_intentions(const observed_rows& observed, const intention_rows& existing);

// A command for a POSIX shell, without the line feed.
std::string create_command(std::string_view program, const messages::Intention& rule);

// Whether the rows of one datacenter are at a limit, so that further pairs may have been dropped.
bool may_be_truncated(const observed_rows& observed);

}  // namespace troupe::gateway::cli
