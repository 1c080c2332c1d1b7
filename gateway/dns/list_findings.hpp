// The findings of a large service, which share the instances of unchanged rows with their previous
// version. They keep a digest of each row, not the row. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/rpc/results/received_list.hpp"
#include "gateway/dns/findings.hpp"

namespace troupe::gateway::dns {

struct list_origin {
  static constexpr std::int32_t critical = -1;
  static constexpr std::int32_t left_out = -2;  // for another reason
  static constexpr std::size_t bytes_per_row =
      sizeof(actors::row_digest) + sizeof(std::int32_t) + sizeof(messages::proximity);

  std::vector<actors::row_digest> digests;
  std::vector<std::int32_t> positions;  // of each row in findings::instances, or one of the above
  std::vector<messages::proximity> proximities;
  std::string place;
  std::string elsewhere;  // as in ServiceHealth, if all rows are critical
};

// They must be the same as for the previous version.
struct instance_rules {
  bool only_passing = false;
  std::string_view port = {};
  std::optional<std::string_view> wan_outside = {};  // other datacenters have their WAN addresses
  messages::Locality agent = {};
};

// From a whole list or a delta. Unset: it is corrupt, or does not apply to `known`.
std::optional<findings> found_in_list(const messages::EncodedAnswer& encoded, const findings& known,
                                      const instance_rules& rules);
findings found_in_list(const actors::received_list& list, const findings& known,
                       const instance_rules& rules);

}  // namespace troupe::gateway::dns
