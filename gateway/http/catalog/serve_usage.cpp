// /v1/operator/usage: of one datacenter it is a read like others; of all, one read each.
#include <cstddef>
#include <memory>
#include <utility>

#include "actors/catalog/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/wan_federator/requests.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway {

namespace {

using of_one = shown_as_it_is<m::UsageQuery>;

struct gathering {
  m::Usage all;
  std::size_t missing = 0;
};

// One that does not answer makes the whole fail, for a sum without it would be wrong.
void ask_each(gateway& self, std::uint64_t ticket, m::UsageQuery query,
              const m::Datacenters& datacenters) {
  const auto all = std::make_shared<gathering>();
  all->missing = static_cast<std::size_t>(datacenters.names_size());
  for (const auto& name : datacenters.names()) {
    query.mutable_context()->set_datacenter(name);
    self.request(self.own_node().router, caf::infinite, query)
        .then(
            [&self, ticket, all](const m::Usage& one) {
              for (const auto& [datacenter, usage] : one.usage())
                (*all->all.mutable_usage())[datacenter] = usage;
              if (!all->all.has_meta())
                *all->all.mutable_meta() = one.meta();
              if (--all->missing == 0)
                self.on_answer(ticket, all->all, false, renderer_of<of_one>);
            },
            [&self, ticket](const caf::error& why) {
              self.on_failure(ticket, actors::from_caf(why), renderer_of<of_one>);
            });
  }
}

}  // namespace

void serve_usage(gateway& self, exchange& what) {
  if (!what.request.has("global"))
    return serve<of_one>(self, what);
  auto query = of_one::parse(what.request);
  if (!query)
    return self.respond(what, render_failure(query.error()));
  query->mutable_options()->clear_min_index();
  const auto ticket = self.wait(what, note_patience(*query, what, self.options()));
  m::DatacentersQuery datacenters;
  *datacenters.mutable_context() = query->context();
  self.request(self.own_node().router, caf::infinite, std::move(datacenters))
      .then([&self, ticket, query = *std::move(query)](
                const m::Datacenters& all) { ask_each(self, ticket, query, all); },
            [&self, ticket](const caf::error& why) {
              self.on_failure(ticket, actors::from_caf(why), renderer_of<of_one>);
            });
}

}  // namespace troupe::gateway
