#include "actors/authorization/noted_refusals.hpp"

#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors {

void noted_refusals::note(const std::string& accessor, std::string_view resource,
                          std::string_view name, std::string_view wanted, std::int64_t now_ns) {
  messages::AclRefusal refusal;
  refusal.set_accessor_id(accessor);
  refusal.set_resource(std::string(resource));
  refusal.set_name(std::string(name));
  refusal.set_access(std::string(wanted));
  refusal.set_last(now_ns);
  if (count(refusal))
    log::warn("acl: not enforced: {} would be denied {}:{} on {}",
              accessor.empty() ? "a caller without a known token" : "token " + accessor, resource,
              wanted, messages::go_quote(name));
}

// A line for each row read or key replicated would crowd out the registrations.
std::string noted_refusals::grouped_name(const messages::AclRefusal& refusal) const {
  constexpr int names_max = 4;
  const bool is_key = refusal.resource() == "key";
  if (refusal.access() == "write" && !is_key)
    return refusal.name();
  const auto group_of = [](const messages::AclRefusal& row) {
    return std::tie(row.agent(), row.accessor_id(), row.resource(), row.access());
  };
  const std::lock_guard lock(guard_);
  int names = 0;
  for (auto at =
           noted_.lower_bound(kind(std::tuple_cat(group_of(refusal), std::tuple(std::string()))));
       at != noted_.end() && group_of(at->second) == group_of(refusal); ++at, ++names) {
    const auto& known = at->second.name();
    if (is_key ? refusal.name().starts_with(known) : refusal.name() == known)
      return known;
  }
  return names < names_max ? refusal.name() : "*";
}

void noted_refusals::note_agent(messages::AclRefusal refusal) {
  refusal.set_name(grouped_name(refusal));
  if (count(refusal))
    log::warn(
        "acl: agent {} lacks {}:{} on {}; accepted because tokenless agents are allowed. Give it a "
        "token; see `troupe acl refused`",
        messages::go_quote(refusal.agent()), refusal.resource(), refusal.access(),
        messages::go_quote(refusal.name()));
}

bool noted_refusals::count(const messages::AclRefusal& refusal) {
  const kind key{refusal.agent(), refusal.accessor_id(), refusal.resource(), refusal.access(),
                 refusal.name()};
  const std::lock_guard lock(guard_);
  if (noted_.size() >= kinds_max && !noted_.contains(key)) {
    messages::limit_reached<"acl_noted_refusals_max">();
    return false;
  }
  auto& seen = noted_.try_emplace(key, refusal).first->second;
  seen.set_last(refusal.last());
  seen.set_count(seen.count() + 1);
  return seen.count() == 1;
}

messages::AclRefusals noted_refusals::all() const {
  const std::lock_guard lock(guard_);
  messages::AclRefusals out;
  for (const auto& [what, seen] : noted_)
    *out.add_refusals() = seen;
  return out;
}

}  // namespace troupe::actors
