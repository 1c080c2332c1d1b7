// GET /v1/agent/acl-refusals: whom this agent itself would have refused while access control is not
// in force. What servers would have refused they tell all together: /v1/acl/refusals.
#include "gateway/http/endpoint.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway {

void serve_own_refusals(gateway& self, exchange& what) {
  if (!self.options().acl_enabled)
    return refuse_acl(self, what);
  self.when_allowed(
      what, actors::resource::acl, {}, actors::access::read, [&self](exchange& allowed) {
        const auto& access = self.own_node().access;
        const auto own =
            access && access->wants_to_be_told() ? access->refusals() : m::AclRefusals();
        self.respond(allowed, array_response(own.refusals(), allowed.request));
      });
}

}  // namespace troupe::gateway
