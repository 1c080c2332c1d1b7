// Metadata by which nodes and services are chosen.
#pragma once

#include <algorithm>
#include <string>

#include <google/protobuf/map.h>

namespace troupe::actors::reads {

using meta_map = google::protobuf::Map<std::string, std::string>;

// Whether all that is wanted is there.
inline bool has_pairs(const meta_map& own, const meta_map& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](const auto& pair) {
    const auto found = own.find(pair.first);
    return found != own.end() && found->second == pair.second;
  });
}

}  // namespace troupe::actors::reads
