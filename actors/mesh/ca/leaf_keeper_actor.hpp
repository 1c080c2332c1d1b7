// The shell around leaf_core: makes the keys, has them signed by whichever server, and hears of
// another root by a query that waits for it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include <caf/actor_system.hpp>

#include "actors/authorization/authorize.hpp"
#include "actors/mesh/ca/interface.hpp"
#include "actors/mesh/ca/requests.hpp"

namespace troupe::actors::leaves {

struct leaf_keeper_needs {
  router_actor router;
  std::uint64_t random_seed = 0;
  access_rules access = {};  // null: everybody may have one for every service
  // For this node's own certificate, without its key; unset: it has one of files, or none.
  std::optional<m::EnrollRequest> own = {};
  // Takes that certificate, and whom the datacenter trusts; unset: this node relies on neither.
  std::function<void(m::OwnCredentials)> keep = {};
  std::string datacenter = {};
};

leaf_keeper_actor spawn_leaf_keeper(caf::actor_system& system, leaf_keeper_needs needs);

}  // namespace troupe::actors::leaves
