#include "actors/acl/auth_method_writes.hpp"

#include <utility>

#include "actors/acl/acl_validation.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "messages/command.pb.h"
#include "storage/acl/read_acl.hpp"

namespace troupe::actors::router {

namespace {

m::result<void> resolve_auth_method(m::Propose& request, const access_control& control) {
  auto& write = *request.mutable_command()->mutable_acl();
  auto& name = write.has_auth_method_set()
                   ? *write.mutable_auth_method_set()->mutable_method()->mutable_name()
                   : *write.mutable_auth_method_delete();
  const auto found =
      read_state(control, [&](const auto& txn) { return storage::find_auth_method(txn, name); });
  if (!found)
    return found.error();
  const auto& stored = *found;
  const bool needs_type = write.has_auth_method_set() && keeps_stored_type(write.auth_method_set());
  if (!stored && needs_type)
    return m::failure{m::errc::failed, "cannot find auth method with name \"" + name + "\""};
  if (!stored)
    return {};
  // The lookup ignores case, but binding rules and tokens refer to the stored spelling.
  name = stored->name();
  if (needs_type) {
    write.mutable_auth_method_set()->mutable_method()->set_type(stored->type());
    return settle_acl(write, {}, 0);
  }
  if (!write.auth_method_set().create())
    return {};
  if (write.auth_method_set().method().type() != stored->type())
    return m::failure{m::errc::failed, "Invalid Auth Method: \"" + name +
                                           "\" already exists with Type \"" + stored->type() +
                                           "\""};
  write.mutable_auth_method_set()->set_create(false);
  return {};
}

bool creates_auth_method(const m::Propose& request) {
  return request.command().acl().auth_method_set().create();
}

// A creation is refused if an earlier one was not yet applied when it was resolved.
void propose_auth_method(m::Propose request, router_state& router,
                         caf::typed_response_promise<m::CommandResult> promise) {
  auto pending = router.request(router.own_node().raft_peer, caf::infinite, request);
  pending.then(
      [request = std::move(request), &router, promise](m::CommandResult& outcome) mutable {
        if (!outcome.error().empty() && creates_auth_method(request) &&
            resolve_auth_method(request, *router.own_node().access) &&
            !creates_auth_method(request))
          propose_auth_method(std::move(request), router, promise);
        else
          promise.deliver(std::move(outcome));
      },
      [promise](const caf::error& why) mutable { promise.deliver(why); });
}

}  // namespace

bool route_auth_method_write(m::Propose& request, router_state& router) {
  const auto& control = router.own_node().access;
  if (!control || control->state() == nullptr)
    return false;
  if (const auto resolved = resolve_auth_method(request, *control); !resolved)
    router.fail(resolved.error());
  else
    propose_auth_method(std::move(request), router,
                        router.make_response_promise<m::CommandResult>());
  return true;
}

}  // namespace troupe::actors::router
