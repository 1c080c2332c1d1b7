// A question for a service without a datacenter: this one answers, or else the nearest of those
// that the service names for when nothing is healthy here. Lives on its router's io_thread.
//
// A blocking query is woken by what changes here. What another datacenter answered is looked at
// again after a while, for nothing here tells of a change there.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/typed_response_promise.hpp>

#include "actors/catalog/requests.hpp"
#include "actors/rpc/interface.hpp"

namespace troupe::actors::router {

class router_state;

class service_elsewhere : public std::enable_shared_from_this<service_elsewhere> {
 public:
  using promise = caf::typed_response_promise<m::ServiceHealth>;
  using name_list = std::function<std::vector<std::string>()>;

  // The router outlives it: `keep`. `datacenters`: this one, then the nearest first.
  service_elsewhere(router_state& router, caf::strong_actor_ptr keep, catalog_actor catalog,
                    m::ServiceHealthQuery request, name_list datacenters, promise answer);

  void start();

 private:
  void ask_here(bool may_wait);
  void on_own_answer(m::ServiceHealth& answer, bool has_waited);
  void ask_next();

  router_state& router_;
  caf::strong_actor_ptr keep_;
  catalog_actor catalog_;
  m::ServiceHealthQuery request_;
  name_list datacenters_;
  promise promise_;
  m::ServiceHealth own_;
  std::vector<std::string> left_;
  std::size_t next_ = 0;
};

}  // namespace troupe::actors::router
