// What is known of a state without looking at its rows.
#pragma once

#include <cstdint>

#include "messages/result.hpp"
#include "storage/lmdb/environment.hpp"

namespace troupe::storage {

struct state_size {
  std::uint64_t kv_entries = 0;
  std::uint64_t catalog_index = 0;  // of the last change to nodes or services
};

messages::result<state_size> size_of(const environment& state);

}  // namespace troupe::storage
