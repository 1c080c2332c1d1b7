// What is known of a state without decoding its rows.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/result.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::storage {

struct state_size {
  std::uint64_t kv_entries = 0;
  std::uint64_t catalog_index = 0;                      // of the last change to nodes or services
  std::map<std::string, std::uint64_t> config_entries;  // by kind
};

messages::result<state_size> size_of(const environment& state);

}  // namespace troupe::storage
