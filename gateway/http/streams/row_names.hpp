// What names a row of an answer in JSON, so that ?stream=changes can tell it from the others.
#pragma once

#include <array>
#include <span>
#include <string_view>

namespace troupe::gateway {

struct row_name {
  std::string_view shown;  // as a removal names it: "ServiceID"
  std::string_view where;  // in the row: "Service.ID"; empty: the member's own name, of an object
};
// None: a row is named by all that it says.
using row_names = std::span<const row_name>;

inline constexpr std::array node_row = {row_name{"Node", "Node"}};
inline constexpr std::array check_row = {row_name{"Node", "Node"}, row_name{"CheckID", "CheckID"}};
inline constexpr std::array instance_row = {row_name{"Node", "Node"},
                                            row_name{"ServiceID", "ServiceID"}};
inline constexpr std::array health_row = {row_name{"Node", "Node.Node"},
                                          row_name{"ServiceID", "Service.ID"}};
inline constexpr std::array service_row = {row_name{"Service", ""}};

}  // namespace troupe::gateway
