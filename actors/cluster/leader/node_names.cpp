#include "actors/cluster/leader/node_names.hpp"

#include "messages/text/ascii.hpp"

namespace troupe::actors {

namespace {

std::string id_of(const messages::Member& member) {
  const auto found = member.tags().find("id");
  return found == member.tags().end() ? std::string() : found->second;
}

bool is_absent(const messages::Member& member) {
  return member.status() != messages::Member::ALIVE && member.status() != messages::Member::LEAVING;
}

}  // namespace

void node_names::add(const messages::Member& member) {
  if (const auto id = id_of(member); !id.empty())
    by_id_.emplace(id, is_absent(member), member.name());
  by_letters_.emplace(messages::folded(member.name()), is_absent(member), member.name());
}

void node_names::remove(const messages::Member& member) {
  by_id_.erase({id_of(member), is_absent(member), member.name()});
  by_letters_.erase({messages::folded(member.name()), is_absent(member), member.name()});
}

std::vector<std::string> node_names::other_names(const messages::Member& member) const {
  std::vector<std::string> others;
  const auto collect = [&](const index& names, const std::string& key) {
    for (auto at = names.lower_bound({key, false, ""}); at != names.end() && get<0>(*at) == key;
         ++at) {
      if (get<2>(*at) != member.name())
        others.push_back(get<2>(*at));
    }
  };
  collect(by_id_, id_of(member));
  collect(by_letters_, messages::folded(member.name()));
  return others;
}

bool node_names::has_another(const messages::Member& member, const member_rows& rows) const {
  // Of a member that the pool has forgotten only the catalog knows the id.
  const auto told = id_of(member);
  const auto has_other = [&](const index& names, const std::string& key) {
    auto at = names.lower_bound({key, false, ""});
    if (at != names.end() && *at == std::tuple(key, false, member.name()))
      ++at;
    return at != names.end() && get<0>(*at) == key && !get<1>(*at);
  };
  return has_other(by_id_, told.empty() ? rows.services.node().id() : told) ||
         has_other(by_letters_, messages::folded(member.name()));
}

}  // namespace troupe::actors
