#include "messages/acl/permissions.hpp"

#include <algorithm>
#include <functional>

namespace troupe::messages::acl {

namespace {

// deny, write, list, read: the first of them counts where two rules name the same.
int rank(access level) {
  return level == access::deny ? 4 : static_cast<int>(level);
}

// As the name of an intention: all destinations.
constexpr std::string_view every_destination = "*";

bool grants(access level, access wanted) {
  return level != access::deny && level >= wanted;
}

// What a service rule without an `intentions` field grants on intentions.
access implied_for_intentions(access on_service) {
  return std::min(on_service, access::read);
}

// Whether any rule of that resource, for a name or prefix that starts with `prefix`, has a level
// for which `matches` holds.
template <class AllRules, class Matches>
bool has_rule_under(const AllRules& all, resource of, std::string_view prefix, Matches matches) {
  const auto& own = all[static_cast<std::size_t>(of)];
  const auto& services = all[static_cast<std::size_t>(resource::service)];
  const auto any_in = [&](const auto& rules, const auto& test) {
    for (auto at = rules.lower_bound(prefix); at != rules.end() && at->first.starts_with(prefix);
         ++at) {
      if (test(at->first, at->second.allowed))
        return true;
    }
    return false;
  };
  const auto any_of_kind = [&](const auto& stated, const auto& of_services) {
    const auto is_stated = [&](const std::string&, access level) { return matches(level); };
    const auto is_implied = [&](const std::string& name, access level) {
      return !stated.contains(name) && matches(implied_for_intentions(level));
    };
    return any_in(stated, is_stated) ||
           (of == resource::intention && any_in(of_services, is_implied));
  };
  return any_of_kind(own.names, services.names) || any_of_kind(own.prefixes, services.prefixes);
}

// The most specific rule among those of one resource. `with_names`: else only prefixes count.
template <class AllRules>
permissions::reason closest_rule(const AllRules& all, resource of, std::string_view name,
                                 bool with_names) {
  const auto& rules = all[static_cast<std::size_t>(of)];
  if (const auto exact = rules.names.find(name); with_names && exact != rules.names.end())
    return {&exact->second.policy, exact->second.allowed, exact->first, false, of};
  for (const auto length : rules.prefix_lengths) {
    if (length > name.size())
      continue;
    if (const auto found = rules.prefixes.find(name.substr(0, length));
        found != rules.prefixes.end())
      return {&found->second.policy, found->second.allowed, found->first, true, of};
  }
  return {};
}

// The most specific service rule decides: by its `intentions` field, if any policy sets one for
// that name or prefix, and otherwise by its `policy`.
template <class AllRules>
permissions::reason intention_rule(const AllRules& all, std::string_view name, bool with_names) {
  const auto specificity = [](const permissions::reason& found) -> std::size_t {
    return found.policy == nullptr ? 0 : found.name.size() + (found.for_prefix ? 1 : 2);
  };
  const auto stated = closest_rule(all, resource::intention, name, with_names);
  const auto implied = closest_rule(all, resource::service, name, with_names);
  return specificity(stated) >= specificity(implied) ? stated : implied;
}

bool grants_intentions(const permissions::reason& found, access wanted, bool otherwise) {
  if (found.policy == nullptr)
    return otherwise;
  return grants(
      found.of == resource::service ? implied_for_intentions(found.allowed) : found.allowed,
      wanted);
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
  return grants(found->allowed, wanted);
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
  if (of == resource::intention && name == every_destination)
    return wanted == access::read ? allow_any(of, wanted) : may_under(of, {}, wanted);
  const bool by_own_rules =
      of == resource::intention
          ? grants_intentions(intention_rule(rules_, name, true), wanted, allowed_otherwise_)
          : is_enough(find(deciding(of), name), of, wanted);
  return everything_ || by_own_rules || (united_ && united_->may(of, name, wanted));
}

bool permissions::allow_any(resource of, access wanted) const {
  if (!has_names(of))
    return may(of, {}, wanted);
  if (everything_ || (united_ && united_->allow_any(of, wanted)))
    return true;
  const auto for_all = of == resource::intention ? intention_rule(rules_, {}, false)
                                                 : closest_rule(rules_, of, {}, false);
  return (allowed_otherwise_ && for_all.policy == nullptr) ||
         has_rule_under(rules_, of, {}, [&](access level) { return grants(level, wanted); });
}

resource permissions::deciding(resource of) const {
  const bool falls_back = (of == resource::mesh || of == resource::peering) && !find(of, {});
  return falls_back ? resource::operator_ : of;
}

bool permissions::may_under(resource of, std::string_view prefix, access wanted) const {
  if (everything_ || (united_ && united_->may_under(of, prefix, wanted)))
    return true;
  const bool is_covered =
      of == resource::intention
          ? grants_intentions(intention_rule(rules_, prefix, false), wanted, allowed_otherwise_)
          : is_enough(find_prefix(rules_[static_cast<std::size_t>(of)], prefix), of, wanted);
  return is_covered &&
         !has_rule_under(rules_, of, prefix, [&](access level) { return !grants(level, wanted); });
}

permissions::reason permissions::why(resource of, std::string_view name) const {
  if (of == resource::intention) {
    const auto found = intention_rule(rules_, name, name != every_destination);
    return united_ && found.policy == nullptr ? united_->why(of, name) : found;
  }
  if (united_ && !find(of, name))
    return united_->why(of, name);
  return closest_rule(rules_, deciding(of), name, true);
}

}  // namespace troupe::messages::acl
