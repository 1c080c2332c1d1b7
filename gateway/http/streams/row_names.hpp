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
// An instance that gets another name is another row, with other permissions.
inline constexpr std::array any_health_row = {health_row[0], health_row[1],
                                              row_name{"ServiceName", "Service.Service"}};
// Across datacenters and peers.
inline constexpr std::array sourced_instance_row = {instance_row[0], instance_row[1],
                                                    row_name{"Datacenter", "Datacenter"},
                                                    row_name{"PeerName", "PeerName"}};
inline constexpr std::array sourced_health_row = {health_row[0], health_row[1],
                                                  row_name{"Datacenter", "Node.Datacenter"},
                                                  row_name{"PeerName", "Node.PeerName"}};
inline constexpr std::array service_row = {row_name{"Service", ""}};

}  // namespace troupe::gateway
