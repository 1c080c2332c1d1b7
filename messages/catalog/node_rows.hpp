// The catalog finds a node by its name in any letter case, else by the start of its id.
#pragma once

#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::messages {

// False: the rows of another one, whose id begins with this name, or of none.
inline bool is_of_node(const NodeServices& rows, std::string_view name) {
  return rows.has_node() && folded(rows.node().node()) == folded(name);
}

}  // namespace troupe::messages
