// A login on its way: who it is, and what that makes of them, is read, perhaps after others were
// asked; then the token is written down. Lives on its router's io_thread.
#pragma once

#include <functional>
#include <memory>

#include <caf/typed_response_promise.hpp>

#include "actors/acl/requests.hpp"
#include "actors/rpc/interface.hpp"

namespace troupe::actors::router {

class router_state;

using outside_asker = std::function<void(m::AclOutsideRequest request,
                                         std::function<void(m::AclOutsideAnswer)> done)>;
// As many as anybody who knows who somebody is may have to be asked.
inline constexpr int outside_questions_max = 5;

struct login_needs {
  state_reader_actor reader;
  outside_asker ask_outside;
  bool for_this_datacenter = false;  // the token, whatever the auth method says
};

class login : public std::enable_shared_from_this<login> {
 public:
  using promise = caf::typed_response_promise<m::AclLoggedIn>;

  // The router outlives it: `keep`.
  login(router_state& router, caf::strong_actor_ptr keep, m::AclLogin request, promise answer);

  void start(login_needs needs);

 private:
  void look();
  void on_found(m::AclLoggedIn& found);
  void write(m::AclToken& token);
  void refuse(const caf::error& why) { promise_.deliver(why); }

  router_state& router_;
  caf::strong_actor_ptr keep_;
  m::AclLogin request_;
  promise promise_;
  login_needs needs_;
};

}  // namespace troupe::actors::router
