#include "actors/acl/login_flow.hpp"

#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "messages/legacy_errors.hpp"

namespace troupe::actors::router {

using messages::errc;

login::login(router_state& router, caf::strong_actor_ptr keep, m::AclLogin request, promise answer)
    : router_(router),
      keep_(std::move(keep)),
      request_(std::move(request)),
      promise_(std::move(answer)) {}

void login::start(login_needs needs) {
  needs_ = std::move(needs);
  look();
}

void login::look() {
  router_.request(needs_.reader, caf::infinite, request_)
      .then([self = shared_from_this()](m::AclLoggedIn& found) { self->on_found(found); },
            [self = shared_from_this()](const caf::error& why) { self->refuse(why); });
}

void login::on_found(m::AclLoggedIn& found) {
  if (found.refused_with() != 0)
    return refuse(to_caf({static_cast<errc>(found.refused_with()), found.why(),
                          m::result_reason(found.reason(), found.why())}));
  if (!found.auth_url().empty()) {
    promise_.deliver(std::move(found));
    return;
  }
  if (!found.has_to_ask())
    return write(*found.mutable_token());
  if (!needs_.ask_outside || request_.heard_size() >= outside_questions_max)
    return refuse(to_caf({errc::failed,
                          "cannot verify the bearer token: outbound HTTP requests are unavailable "
                          "or over their limit"}));
  needs_.ask_outside(std::move(*found.mutable_to_ask()),
                     [self = shared_from_this()](m::AclOutsideAnswer answer) {
                       *self->request_.add_heard() = std::move(answer);
                       self->look();
                     });
}

void login::write(m::AclToken& token) {
  auto proposal = as_this_node<m::Propose>();
  auto& set = *proposal.mutable_command()->mutable_acl()->mutable_token_set();
  set.set_create(true);
  set.set_by_login(true);
  set.mutable_token()->Swap(&token);
  if (needs_.for_this_datacenter)
    set.mutable_token()->set_local(true);
  router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, std::move(proposal))
      .then(
          [self = shared_from_this()](m::CommandResult& outcome) {
            if (!outcome.error().empty())
              return self->refuse(to_caf({errc::failed, outcome.error()}));
            m::AclLoggedIn made;
            made.mutable_token()->Swap(outcome.mutable_acl()->mutable_token());
            self->promise_.deliver(std::move(made));
          },
          [self = shared_from_this()](const caf::error& why) { self->refuse(why); });
}

}  // namespace troupe::actors::router
