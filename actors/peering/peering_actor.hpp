// The actor `peering`: see README.md.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "actors/net/client_hello.hpp"
#include "actors/peering/context.hpp"
#include "actors/peering/interface.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::peering {

struct peering_settings {
  local_server self;
  state_reader_actor reader;
  sync_factory make_session;
  std::string primary_datacenter;
  std::function<std::string()> replication_token;
  // The actor sets it while it runs. The listener, on the same thread, offers it every connection.
  // Null if peering is disabled.
  std::shared_ptr<net::socket_claim> claim;
};

peering_actor start(const node_context& node, peering_settings settings);

}  // namespace troupe::actors::peering
