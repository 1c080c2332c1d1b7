#include "actors/rpc/router/token_resolution.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "actors/acl/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/limits/acl.hpp"

namespace troupe::actors::router {

namespace {

using std::chrono::milliseconds;

// The primary's local tokens are valid there only.
bool has_global_token(const m::AclTokens& response) {
  return response.tokens_size() == 1 && !response.tokens(0).local();
}

bool is_management_token(const m::AclTokens& response) {
  return std::ranges::count(response.policies(), m::acl::management_policy_id, &m::AclPolicy::id) >
         0;
}

class token_watch : public std::enable_shared_from_this<token_watch> {
 public:
  token_watch(router_state& router, token_resolution_options options, m::AclTokenGet query)
      : router_(router),
        keep_(router.ctrl()),
        options_(std::move(options)),
        query_(std::move(query)) {}

  void start(std::function<void(bool)> done) {
    done_ = std::move(done);
    fetch(0);
  }

 private:
  static constexpr milliseconds wait_min{500};
  static constexpr milliseconds wait_max{300'000};
  static constexpr milliseconds pause_after_failure{500};

  void fetch(std::uint64_t after) {
    const auto ttl = std::chrono::ceil<milliseconds>(options_.outage_ttl.value_or(2 * wait_max));
    query_.mutable_options()->set_min_index(after);
    query_.mutable_options()->set_wait_ms(std::clamp(ttl / 2, wait_min, wait_max).count());
    query_.mutable_context()->set_patience_ms(
        (wait_of(query_) + m::limits::acl_resolution_timeout).count());
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, query_)
        .then([self = shared_from_this()](m::AclTokens& response) { self->on_response(response); },
              [self = shared_from_this()](const caf::error& why) {
                const auto code = from_caf(why).code;
                if (code == m::errc::forbidden)
                  self->verify_denial();
                else if (code == m::errc::no_path)
                  self->on_unknown_primary();
                else
                  self->on_outage();
              });
  }

  // After a WAN join the primary may send requests before this server has learned of it.
  void on_unknown_primary() {
    constexpr milliseconds pause{25};
    constexpr int retries_max = 10;
    if (!done_ || ++retries_ > retries_max)
      return on_outage();
    router_.after(pause, [self = shared_from_this()] {
      if (!self->router_.has_exited())
        self->fetch(0);
    });
  }

  // Whether the cluster that has responded decides about this token.
  bool check_cluster(const m::QueryMeta& meta) {
    const auto followed = options_.followed_cluster ? options_.followed_cluster() : 0;
    if (!followed)
      return false;
    const bool is_rebuilt = history::is_rebuilt_source(*followed, meta.cluster_id());
    options_.tokens->set_primary_rebuilt(is_rebuilt);
    options_.tokens->set_primary_reachable(!is_rebuilt);
    return !is_rebuilt || meta.cluster_id() == confirmed_by_;
  }

  // An operator may have no other token with which to resume replication. But anybody can bootstrap
  // and adopt an empty primary, so it must know a secret that is configured here.
  void verify_operator(m::AclTokens response) {
    const auto& secret = query_.context().token();
    const auto replication = options_.replication_token ? options_.replication_token() : "";
    if (secret == options_.initial_management || secret == replication)
      return accept(response);
    const auto is_adopted = [&](const history::history_core& core) {
      return core.has_adopted(response.meta().cluster_id());
    };
    if (replication.empty() ||
        !router_.own_node().seen->with_core(query_.context().datacenter(), is_adopted))
      return on_outage();
    auto probe = query_;
    probe.clear_options();
    probe.mutable_context()->set_token(replication);
    probe.mutable_context()->set_patience_ms(
        milliseconds(m::limits::acl_resolution_timeout).count());
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, std::move(probe))
        .then(
            [self = shared_from_this(),
             response = std::move(response)](const m::AclTokens& proof) mutable {
              if (has_global_token(proof) &&
                  proof.meta().cluster_id() == response.meta().cluster_id())
                self->accept(response);
              else
                self->on_outage();
            },
            [self = shared_from_this()](const caf::error&) { self->on_outage(); });
  }

  // An error does not say which cluster it is from. This query needs no token.
  void verify_denial() {
    m::AclRightsQuery probe;
    *probe.mutable_context() = query_.context();
    probe.mutable_context()->clear_token();
    probe.mutable_context()->set_patience_ms(
        milliseconds(m::limits::acl_resolution_timeout).count());
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, std::move(probe))
        .then(
            [self = shared_from_this()](const m::AclRights& response) {
              if (self->check_cluster(response.meta()))
                self->give_up();
              else
                self->on_outage();
            },
            [self = shared_from_this()](const caf::error&) {
              // In doubt the denial stands: it may be a revocation.
              if (self->options_.tokens->is_primary_rebuilt())
                self->on_outage();
              else
                self->give_up();
            });
  }

  void on_response(m::AclTokens& response) {
    if (check_cluster(response.meta()))
      accept(response);
    else if (is_management_token(response) && !query_.context().token().empty())
      verify_operator(std::move(response));
    else
      on_outage();
  }

  void accept(m::AclTokens& response) {
    if (!has_global_token(response))
      return give_up();
    confirmed_ = router_.now();
    confirmed_by_ = response.meta().cluster_id();
    const auto index = response.meta().index();
    if (done_) {
      lease_ = options_.tokens->add(query_.context().token(), std::move(response));
      std::exchange(done_, nullptr)(true);
    } else {
      options_.tokens->update(lease_, std::move(response));
    }
    // Every ACL write at the primary wakes all watches. This holds them to 2,000 requests a second.
    fetch_later(milliseconds(options_.tokens->size() / 2), index);
  }

  void on_outage() {
    if (done_)
      options_.tokens->set_primary_reachable(false);
    const bool is_too_old =
        options_.outage_ttl && router_.now() - confirmed_ >= *options_.outage_ttl;
    if (done_ || is_too_old)
      return give_up();
    fetch_later(pause_after_failure + milliseconds(options_.tokens->size() / 2), 0);
  }

  void fetch_later(milliseconds pause, std::uint64_t after) {
    router_.after(router_.drawn(pause), [self = shared_from_this(), after] {
      if (!self->router_.has_exited() && self->options_.tokens->holds(self->lease_))
        self->fetch(after);
    });
  }

  void give_up() {
    options_.tokens->remove(lease_);
    if (done_)
      std::exchange(done_, nullptr)(false);
  }

  router_state& router_;
  caf::strong_actor_ptr keep_;
  token_resolution_options options_;
  m::AclTokenGet query_;
  std::function<void(bool)> done_;  // unset after the first response
  int retries_ = 0;
  primary_tokens::lease lease_ = 0;
  time_point confirmed_{};
  std::optional<std::uint64_t> confirmed_by_;  // a cluster ID
};

}  // namespace

void resolve_token(router_state& router, const token_resolution_options& options,
                   const std::string& primary, const std::string& secret,
                   std::function<void(bool)> done) {
  m::AclTokenGet query;
  query.mutable_context()->set_datacenter(primary);
  query.mutable_context()->set_token(secret);
  query.mutable_context()->set_any_cluster(true);
  std::make_shared<token_watch>(router, options, std::move(query))->start(std::move(done));
}

}  // namespace troupe::actors::router
