#include "actors/mesh/ca/enrollment_flow.hpp"

#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/mesh/ca/enrollment.hpp"
#include "actors/mesh/ca/enrollment_problems.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/command.pb.h"

namespace troupe::actors::router {

using messages::errc;

namespace {

// The datacenter that a federation token creates, if a server of it is alive; else empty.
std::string running_datacenter_of(const m::EnrollRequest& request, const other_servers& others) {
  if (!request.federates() || !others.of)
    return {};
  const auto token = m::certificates::read_join_token(request.intro_token());
  if (!token || !token->federation || !token->federation->creates_datacenter)
    return {};
  const auto alive = others.of(token->datacenter);
  return alive && !alive->empty() ? token->datacenter : std::string();
}

}  // namespace

enrollment::enrollment(router_state& router, caf::strong_actor_ptr keep, m::EnrollRequest request,
                       promise answer)
    : router_(router),
      keep_(std::move(keep)),
      request_(std::move(request)),
      promise_(std::move(answer)) {}

void enrollment::start(state_reader_actor reader, outside_asker ask_outside) {
  reader_ = std::move(reader);
  ask_outside_ = std::move(ask_outside);
  look();
}

void enrollment::look() {
  router_.request(reader_, caf::infinite, request_)
      .then([self = shared_from_this()](m::Enrolled& found) { self->on_found(found); },
            [self = shared_from_this()](const caf::error& why) { self->refuse(why); });
}

void enrollment::on_found(m::Enrolled& found) {
  if (found.refused_with() != 0)
    return deny({static_cast<errc>(found.refused_with()), found.why()});
  if (const auto running = running_datacenter_of(request_, router_.needs().others);
      !running.empty())
    return deny({errc::forbidden, "this token would create a second cluster, because " + running +
                                      " has a running server: run `troupe secure token -server` "
                                      "there, and use the command that it prints"});
  if (found.has_use())
    return write_use(std::move(found));
  if (!found.has_to_ask()) {
    promise_.deliver(std::move(found));
    return;
  }
  if (!ask_outside_ || request_.heard_size() >= outside_questions_max)
    return refuse(to_caf({errc::failed,
                          "cannot verify the token's signature: outbound HTTP requests are "
                          "unavailable or over their limit"}));
  ask_outside_(std::move(*found.mutable_to_ask()),
               [self = shared_from_this()](m::AclOutsideAnswer answer) {
                 *self->request_.add_heard() = std::move(answer);
                 self->look();
               });
}

// Other codes mean that the servers are not ready, which has problems of its own.
void enrollment::deny(const m::failure& why) {
  if (why.code == errc::forbidden || why.code == errc::bad_request)
    process_conditions().raise(refused_enrollment(request_, why.detail),
                               refused_enrollment_lifetime);
  refuse(to_caf(why));
}

void enrollment::write_use(m::Enrolled made) {
  auto proposal = as_this_node<m::Propose>();
  proposal.mutable_command()->mutable_join_token_use()->Swap(made.mutable_use());
  made.clear_use();
  router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, std::move(proposal))
      .then(
          [self = shared_from_this(),
           made = std::move(made)](const m::CommandResult& outcome) mutable {
            if (!outcome.error().empty())
              self->deny({errc::forbidden, outcome.error()});
            else if (!outcome.done())
              self->deny(reads::used_up_join_token(self->request_));
            else
              self->promise_.deliver(std::move(made));
          },
          [self = shared_from_this()](const caf::error& why) { self->refuse(why); });
}

}  // namespace troupe::actors::router
