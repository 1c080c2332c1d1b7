// An operation on the keyrings of all datacenters: first on those here, then on that of each other
// one, so that a key is everywhere before the next operation uses it. Lives on its router's
// io_thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <caf/typed_response_promise.hpp>

#include "actors/gossip_member/interface.hpp"
#include "actors/gossip_member/requests.hpp"

namespace troupe::actors::router {

class router_state;

class all_keyrings : public std::enable_shared_from_this<all_keyrings> {
 public:
  using promise = caf::typed_response_promise<m::Keyrings>;

  // The router outlives it: `keep`. `others`: the other datacenters.
  all_keyrings(router_state& router, caf::strong_actor_ptr keep, m::OperateKeyrings operation,
               std::vector<std::string> others, promise answer);

  void start(const pool_operator_actor& pools);

 private:
  void ask_next();

  router_state& router_;
  caf::strong_actor_ptr keep_;
  m::OperateKeyrings operation_;
  std::vector<std::string> others_;
  promise promise_;
  m::Keyrings reports_;
  std::size_t next_ = 0;
};

}  // namespace troupe::actors::router
