// The actor `wan_federator`: what a server knows of other datacenters. It looks at the pool of all
// datacenters, tells the links whom to reach and the routers who is near, and brings the servers of
// its own datacenter into that pool.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include <caf/fwd.hpp>

#include "actors/gossip_member/interface.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "actors/wan_federator/federation.hpp"
#include "messages/cluster/link.pb.h"

namespace troupe::actors::wan {

using wan_federator_actor = caf::typed_actor<
    // From the gossip_member of the WAN pool.
    caf::reacts_to<m::MemberEvent>>;

struct wan_federator_settings {
  bool serves_consul = false;
  gossip_member_actor wan;
  link::peer_links_actor links;
  std::shared_ptr<latest<federation>> known;  // read by the routers, on any thread
  // Gossip does not tell a restarted server of failed members, so it saves the datacenters' names.
  std::vector<std::string> saved = {};
  std::chrono::nanoseconds saved_lifetime{};
  std::function<bool(const std::set<std::string>&)> save = {};  // false: it failed
};

void start(const node_context& node, wan_federator_settings settings);

}  // namespace troupe::actors::wan
