#include "actors/acl/all_refusals.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "actors/rpc/router/router_actor.hpp"

namespace troupe::actors::router {

namespace {

struct gathering {
  std::map<std::tuple<std::string, std::string, std::string, std::string, std::string>,
           m::AclRefusal>
      all;
  std::size_t missing = 0;
  caf::typed_response_promise<m::AclRefusals> answer;

  void add(const m::AclRefusals& some) {
    for (const auto& one : some.refusals()) {
      auto& known = all[{one.agent(), one.accessor_id(), one.resource(), one.name(), one.access()}];
      const auto count = known.count() + one.count();
      const auto last = std::max(known.last(), one.last());
      known = one;
      known.set_count(count);
      known.set_last(last);
    }
  }
  void tell() {
    m::AclRefusals out;
    for (auto& [what, row] : all)
      out.add_refusals()->Swap(&row);
    answer.deliver(std::move(out));
  }
  void on_one() {
    if (--missing == 0)
      tell();
  }
};

}  // namespace

void gather_refusals(router_state& router, m::AclRefusalsQuery query, const other_servers& others,
                     m::AclRefusals own, caf::typed_response_promise<m::AclRefusals> answer) {
  const auto all = std::make_shared<gathering>();
  all->answer = std::move(answer);
  all->add(own);
  std::vector<router_actor> whom;
  for (const auto& id : others.ids()) {
    if (auto found = others.find(id))
      whom.push_back(*std::move(found));
  }
  all->missing = whom.size();
  if (whom.empty())
    return all->tell();
  for (const auto& one : whom)
    router.request(one, caf::infinite, query)
        .then(
            [all](const m::AclRefusals& some) {
              all->add(some);
              all->on_one();
            },
            [all](const caf::error&) { all->on_one(); });
}

}  // namespace troupe::actors::router
