// The shell around leaf_core: makes the keys, has them signed by whichever server, and hears of
// another root by a query that waits for it.
#pragma once

#include <functional>
#include <optional>

#include "actors/mesh/ca/interface.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::leaves {

struct leaf_keeper_settings {
  // For this node's own certificate, without its key; unset: it has one of files, or none.
  std::optional<m::EnrollRequest> own = {};
  // Takes that certificate, and whom the datacenter trusts; unset: this node relies on neither.
  std::function<void(m::OwnCredentials)> keep = {};
};

leaf_keeper_actor start(const node_context& node, leaf_keeper_settings settings);

}  // namespace troupe::actors::leaves
