#include "actors/cluster/leader/node_names.hpp"

#include <algorithm>

#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

std::string id_of(const messages::Member& member) {
  const auto found = member.tags().find("id");
  return found == member.tags().end() ? std::string() : found->second;
}

}  // namespace

node_names::node_names(const std::vector<messages::Member>& members) {
  using messages::Member;
  for (const auto& member : members) {
    if (member.status() != Member::ALIVE && member.status() != Member::LEAVING)
      continue;
    if (const auto id = id_of(member); !id.empty())
      by_id_.emplace(id, member.name());
    by_letters_.emplace(messages::folded(member.name()), member.name());
  }
}

bool node_names::has_another(const messages::Member& member, const member_rows& rows) const {
  // Of a member that the pool has forgotten only the catalog knows the id.
  const auto told = id_of(member);
  const auto has_other = [&](const auto& names, const std::string& key) {
    const auto [first, last] = names.equal_range(key);
    return std::any_of(first, last, [&](const auto& one) { return one.second != member.name(); });
  };
  return has_other(by_id_, told.empty() ? rows.services.node().id() : told) ||
         has_other(by_letters_, messages::folded(member.name()));
}

}  // namespace troupe::actors
