// A node's way to a certificate: who they are is read, perhaps after others were asked, and the
// certificate made; if they came by a token that is good for so many, that is written down before
// they get it. Lives on its router's io_thread.
#pragma once

#include <memory>

#include <caf/typed_response_promise.hpp>

#include "actors/acl/login_flow.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/rpc/interface.hpp"

namespace troupe::actors::router {

class router_state;

class enrollment : public std::enable_shared_from_this<enrollment> {
 public:
  using promise = caf::typed_response_promise<m::Enrolled>;

  // The router outlives it: `keep`.
  enrollment(router_state& router, caf::strong_actor_ptr keep, m::EnrollRequest request,
             promise answer);

  void start(state_reader_actor reader, outside_asker ask_outside);

 private:
  void look();
  void on_found(m::Enrolled& found);
  void write_use(m::Enrolled made);
  void deny(const m::failure& why);
  void refuse(const caf::error& why) { promise_.deliver(why); }

  router_state& router_;
  caf::strong_actor_ptr keep_;
  m::EnrollRequest request_;
  promise promise_;
  state_reader_actor reader_;
  outside_asker ask_outside_;
};

}  // namespace troupe::actors::router
