#include "actors/mesh/ca/root_review.hpp"

#include <algorithm>

namespace troupe::actors {

namespace {

constexpr std::int64_t expiry_notice_interval_s = 3600;

const messages::CaRoot* active_root_of(const messages::CaRoots& roots) {
  const auto found = std::find_if(roots.roots().begin(), roots.roots().end(),
                                  [](const auto& root) { return root.active(); });
  return found == roots.roots().end() ? nullptr : &*found;
}

root_change installation_of(const messages::CaRootSet& local, const messages::CaRoots& roots) {
  root_change change;
  auto& brought = *change.request.mutable_brought();
  brought = local;
  if (local.root().signing_cert().empty()) {
    // A replacement root keeps the trust domain, which is part of every service's identity.
    brought.set_cluster_id(roots.trust_domain().substr(0, roots.trust_domain().find('.')));
    brought.mutable_root()->set_external_trust_domain(brought.cluster_id());
  }
  change.outcome = "installed the CA from this server's credentials: root=" + local.root().id();
  return change;
}

}  // namespace

std::optional<root_change> review_roots(const messages::CaRoots& roots,
                                        const std::optional<messages::CaRootSet>& local,
                                        const root_review_terms& terms) {
  const auto* active = active_root_of(roots);
  const auto is_retired_local = [&](const auto& root) {
    return !root.active() && root.id() == local->root().id();
  };
  if (active != nullptr && local &&
      !(messages::certificates::is_premature(*active, terms.now_unix_s) &&
        std::ranges::any_of(roots.roots(), is_retired_local)) &&
      messages::certificates::supersedes(local->root(), *active, terms.is_secondary,
                                         terms.now_unix_s))
    return installation_of(*local, roots);
  std::string unneeded;
  for (const auto& root : roots.roots()) {
    if (messages::certificates::is_unneeded(root, terms.signs_nodes, terms.now_unix_s))
      unneeded += " " + root.id();
  }
  if (unneeded.empty())
    return std::nullopt;
  root_change change;
  change.request.set_prune_roots(true);
  change.request.set_signs_nodes(terms.signs_nodes);
  change.outcome = "dropped retired roots:" + unneeded;
  return change;
}

std::optional<messages::certificates::expiry_notice> expiry_announcer::due(
    const messages::CaRoots& roots, std::int64_t now_unix_s) {
  const auto* active = active_root_of(roots);
  auto notice = active == nullptr ? std::nullopt
                                  : messages::certificates::notice_of_expiry(*active, now_unix_s);
  if (!notice ||
      (notice->text == last_text_ && now_unix_s - last_unix_s_ < expiry_notice_interval_s))
    return std::nullopt;
  last_text_ = notice->text;
  last_unix_s_ = now_unix_s;
  return notice;
}

}  // namespace troupe::actors
