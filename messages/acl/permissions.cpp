#include "messages/acl/permissions.hpp"

#include <algorithm>
#include <functional>

namespace troupe::messages::acl {

namespace {

// deny, write, list, read: the first of them counts where two rules name the same.
int rank(access level) {
  return level == access::deny ? 4 : static_cast<int>(level);
}

}  // namespace

permissions permissions::all() {
  permissions made;
  made.everything_ = true;
  return made;
}

void permissions::add(const policy_rules& more) {
  for (const auto& each : more.rules) {
    auto& rules = rules_[static_cast<std::size_t>(each.of)];
    auto& known = each.for_prefix ? rules.prefixes : rules.names;
    const auto [at, is_new] = known.try_emplace(each.name, judgement{each.allowed, more.policy});
    if (!is_new && rank(each.allowed) > rank(at->second.allowed))
      at->second = {each.allowed, more.policy};
    auto& lengths = rules.prefix_lengths;
    if (!each.for_prefix || !is_new)
      continue;
    const auto place =
        std::lower_bound(lengths.begin(), lengths.end(), each.name.size(), std::greater<>());
    if (place == lengths.end() || *place != each.name.size())
      lengths.insert(place, each.name.size());
  }
}

const permissions::judgement* permissions::find_prefix(const of_resource& rules,
                                                       std::string_view name) const {
  for (const auto length : rules.prefix_lengths) {
    if (length > name.size())
      continue;
    if (const auto found = rules.prefixes.find(name.substr(0, length));
        found != rules.prefixes.end())
      return &found->second;
  }
  return nullptr;
}

const permissions::judgement* permissions::find(resource of, std::string_view name) const {
  const auto& rules = rules_[static_cast<std::size_t>(of)];
  if (const auto found = rules.names.find(name); found != rules.names.end())
    return &found->second;
  return find_prefix(rules, name);
}

bool permissions::is_enough(const judgement* found, resource of, access wanted) const {
  if (found == nullptr)
    return allowed_otherwise_ && of != resource::acl;
  return found->allowed != access::deny && found->allowed >= wanted;
}

bool permissions::allow(resource of, std::string_view name, access wanted) const {
  return may(of, name, wanted) || passes(of, name, wanted);
}

bool permissions::allow_under(resource of, std::string_view prefix, access wanted) const {
  return may_under(of, prefix, wanted) || passes(of, prefix, wanted);
}

bool permissions::passes(resource of, std::string_view name, access wanted) const {
  if (!told_ || of == resource::acl || (tolerated_ && !tolerated_->may(of, name, wanted)))
    return united_ && united_->passes(of, name, wanted);
  told_(of, name, wanted);
  return true;
}

bool permissions::may(resource of, std::string_view name, access wanted) const {
  return everything_ || is_enough(find(deciding(of), name), of, wanted) ||
         (united_ && united_->may(of, name, wanted));
}

resource permissions::deciding(resource of) const {
  const bool falls_back = (of == resource::mesh || of == resource::peering) && !find(of, {});
  return falls_back ? resource::operator_ : of;
}

bool permissions::may_under(resource of, std::string_view prefix, access wanted) const {
  if (everything_ || (united_ && united_->may_under(of, prefix, wanted)))
    return true;
  const auto& rules = rules_[static_cast<std::size_t>(of)];
  if (!is_enough(find_prefix(rules, prefix), of, wanted))
    return false;
  for (const auto* known : {&rules.names, &rules.prefixes}) {
    for (auto at = known->lower_bound(prefix); at != known->end() && at->first.starts_with(prefix);
         ++at) {
      if (!is_enough(&at->second, of, wanted))
        return false;
    }
  }
  return true;
}

permissions::reason permissions::why(resource of, std::string_view name) const {
  if (united_ && !find(of, name))
    return united_->why(of, name);
  of = deciding(of);
  const auto& rules = rules_[static_cast<std::size_t>(of)];
  if (const auto exact = rules.names.find(name); exact != rules.names.end())
    return {&exact->second.policy, exact->second.allowed, exact->first, false, of};
  const auto* found = find_prefix(rules, name);
  if (found == nullptr)
    return {};
  const auto longest = std::find_if(
      rules.prefix_lengths.begin(), rules.prefix_lengths.end(), [&](std::size_t length) {
        return length <= name.size() && rules.prefixes.contains(name.substr(0, length));
      });
  return {&found->policy, found->allowed, name.substr(0, *longest), true, of};
}

}  // namespace troupe::messages::acl
