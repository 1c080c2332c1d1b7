// What a router knows of other servers. The node fills it in, for the links to them are another
// concern's.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/interface.hpp"

namespace troupe::actors::router {

struct other_servers {
  // The router of that server; unset: it is not known. Callable on any thread, without waiting.
  std::function<std::optional<router_actor>(const std::string& id)> find;
  std::function<std::vector<std::string>()> ids;
  // Whether there ever was one. Who waits for a server that was lost for a moment need not wait for
  // the first. Unset: everybody waits.
  std::function<bool()> ever_knew_any;

  // Of other datacenters; unset where none is known: on client agents, and in no pool of all.
  // The ids of one's servers that live, nearest first; unset: nobody has heard of it.
  std::function<std::optional<std::vector<std::string>>(const std::string& datacenter)> of;
  // This one, then the nearest first.
  std::function<std::vector<std::string>()> datacenters;
  // The same, and then those that this server has not reached since its restart.
  std::function<std::vector<std::string>()> expected_datacenters = {};
  std::function<std::string(unsigned level)> older_server = {};  // as wan::federation has it

  std::function<std::size_t()> pool_members = {};  // of a client agent's gossip pool
};

}  // namespace troupe::actors::router
