// `migrate verify`: compares two states record by record. Only failed checks and lost
// sessions are held in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "deploy/agent/migrate/saved_state.hpp"

namespace troupe::agent::migrate {

// Of one kind of record. Names and field names only, never a value.
struct kind_comparison {
  struct difference {
    std::string name;
    std::string change;  // missing, changed, added or expected
    std::string detail;
    std::string session = {};  // whose end would explain it; never shown
  };
  std::map<std::string, std::uint64_t> counts;  // by change, and "same"
  std::vector<difference> listed;
};

using comparison = std::map<std::string, kind_comparison>;  // by kind

// Lists at most `listed_max` differences of each kind and change, and counts all.
messages::result<comparison> compare(saved_state& before, saved_state& after,
                                     std::uint64_t listed_max);

}  // namespace troupe::agent::migrate
