// Keeps the local CA under the primary's root, by an intermediate certificate that the primary
// signs.
#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "actors/mesh/ca/requests.hpp"
#include "actors/replication/replicator_actor.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/ca/intermediate.hpp"
#include "messages/ca/leaf.hpp"

namespace troupe::actors::replication {

namespace {

class authority_follower final : public replicator {
 public:
  explicit authority_follower(replicator_settings given)
      : replicator(std::move(given), {.kind = "ca",
                                      .gauges = {"ca"},
                                      .permissions = "operator:write",
                                      .pause = std::chrono::seconds{1}}) {}

 private:
  void reset() override { seen_ = 0; }

  void run_round() override {
    auto query = with_token<m::CaRootsQuery>(settings().source);
    block_after(*query.mutable_options(), seen_);
    ask_source(std::move(query), [this](const m::CaRoots& primary) {
      if (primary.active_root_id().empty())
        return fail({m::errc::failed, "the primary datacenter has no CA yet"});
      seen_ = primary.meta().index();
      ask(as_this_node<m::CaRootsQuery>(),
          [this, primary](const m::CaRoots& own) { compare(primary, own); });
    });
  }

  void compare(const m::CaRoots& primary, const m::CaRoots& own) {
    if (own.active_root_id().empty())
      return fail({m::errc::failed, "this datacenter has no CA yet"});
    if (is_stopped() && primary.trust_domain() != own.trust_domain())
      note_pending_removal("trust domain " + own.trust_domain());
    if (is_stopped() || is_under(own, primary.active_root_id()))
      return finish_round(seen_);
    const bool has_followed = std::ranges::any_of(own.roots(), [](const m::CaRoot& root) {
      return root.active() && !root.intermediate_certs().empty();
    });
    request_intermediate(own.trust_domain(), has_followed);
  }

  bool is_under(const m::CaRoots& own, const std::string& root_id) const {
    constexpr std::int64_t ns_per_second = 1'000'000'000;
    return std::ranges::any_of(own.roots(), [&](const m::CaRoot& root) {
      return root.active() && root.id() == root_id &&
             m::certificates::is_good_for_long(root, own_node().unix_now_ns() / ns_per_second);
    });
  }

  void request_intermediate(const std::string& trust_domain, bool has_followed) {
    // A Consul primary copies the subject, and an issuer must have one.
    auto own = m::certificates::make_leaf_request(
        {}, {}, {}, {}, "sec-" + std::to_string(own_node().unix_now_ns()) + ".consul.ca");
    if (!own)
      return fail(own.error());
    auto request = with_token<m::CaSignAuthority>(settings().source);
    request.set_request(std::move(own->request));
    ask_source(std::move(request), [this, trust_domain, has_followed,
                                    key = std::move(own->key)](m::CaSignedAuthority& response) {
      if (response.refused_with() != 0)
        return fail({static_cast<m::errc>(response.refused_with()), response.why()});
      auto taken = m::certificates::take_authority(std::move(*response.mutable_root()), key);
      if (!taken)
        return fail(taken.error());
      install(*std::move(taken), trust_domain, has_followed);
    });
  }

  void install(m::CaRootSet root, const std::string& former_domain, bool has_followed) {
    const auto domain = root.cluster_id() + ".consul";
    auto configure = as_this_node<m::CaConfigure>();
    *configure.mutable_brought() = std::move(root);
    ask(std::move(configure), [this, domain, former_domain, has_followed](const m::CaConfigured&) {
      if (has_followed && domain != former_domain)
        log::warn("connect.ca: the trust domain changed from {} to {}, to match datacenter {}",
                  former_domain, domain, settings().source);
      log::info(
          "connect.ca: the intermediate CA is signed by the root of datacenter {}, in trust domain "
          "{}",
          settings().source, domain);
      finish_round(seen_);
    });
  }

  std::uint64_t seen_ = 0;  // the primary's index, for the next blocking query
};

}  // namespace

void start_authority_follower(const node_context& node, replicator_settings settings) {
  node.own(spawn_replicator(node, std::make_shared<authority_follower>(std::move(settings))));
}

}  // namespace troupe::actors::replication
