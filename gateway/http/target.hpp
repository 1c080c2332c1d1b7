// Whom a gateway asks for the answer to a request.
#pragma once

#include <cstdint>

namespace troupe::gateway {

enum class target : std::uint8_t {
  router,
  registry,
  self,
  node,
  pools,
  events,
  leaves,
  cache,
  proxies,
  xds,
  problems,
  cluster_monitor
};

// Whether it may be told that whoever waits is gone: those have blocking queries.
constexpr bool lets_wait(target whom) {
  return whom != target::self && whom != target::node && whom != target::pools &&
         whom != target::xds && whom != target::problems && whom != target::cluster_monitor;
}

}  // namespace troupe::gateway
