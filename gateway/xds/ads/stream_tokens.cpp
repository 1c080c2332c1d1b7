#include "gateway/xds/ads/stream_tokens.hpp"

#include <vector>

#include "actors/acl/requests.hpp"

namespace troupe::gateway::xds {

void stream_tokens::remove(const std::string& token, stream_id id) {
  if (const auto held = tokens_.find(token); held != tokens_.end()) {
    held->second.streams.erase(id);
    if (held->second.streams.empty())
      tokens_.erase(held);
  }
}

messages::result<actors::caller_ptr> stream_tokens::caller_of(const std::string& token) const {
  if (!self_.own_node().access)
    return actors::caller_ptr();
  messages::RequestContext context;
  context.set_token(token);
  return self_.own_node().access->find(context);
}

// A client agent asks its servers; a server catches up with the leader or the primary datacenter.
void stream_tokens::resolve(const std::string& token, const std::function<void()>& then) {
  const auto on_rights = [then](const messages::AclRights&) { then(); };
  const auto on_error = [then](const caf::error&) { then(); };
  messages::AclRightsQuery query;
  query.mutable_context()->set_token(token);
  query.mutable_context()->set_rate_exempt(true);  // no rate limit may delay a revocation
  if (self_.own_node().access->wants_to_be_told()) {
    query.mutable_options()->mutable_cache()->set_must_revalidate(true);
    self_.request(settings_.cache, caf::infinite, std::move(query)).then(on_rights, on_error);
  } else {
    self_.request(self_.own_node().router, caf::infinite, std::move(query))
        .then(on_rights, on_error);
  }
}

void stream_tokens::review_all() {
  if (!self_.own_node().access)
    return;
  std::vector<std::string> known;
  for (auto& [token, use] : tokens_) {
    if (use.is_resolving)
      continue;
    use.is_resolving = self_.own_node().access->needs_resolution(token);
    if (use.is_resolving)
      resolve(token, [this, secret = token] { review(secret); });
    else if (const auto who = caller_of(token); !who || *who != use.reviewed)
      known.push_back(token);
  }
  for (const auto& token : known)
    review(token);
}

void stream_tokens::review(const std::string& token) {
  const auto held = tokens_.find(token);
  if (held == tokens_.end())
    return;
  const auto who = caller_of(token);
  held->second.is_resolving = false;
  held->second.reviewed = who ? *who : nullptr;
  for (const auto id : std::set(held->second.streams))
    on_change_(id, who);
}

}  // namespace troupe::gateway::xds
