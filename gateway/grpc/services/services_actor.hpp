// What the services share: requests to the router, authentication, and the open watches.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <caf/event_based_actor.hpp>

#include "actors/rpc/follower.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/isolation.hpp"
#include "gateway/grpc/services/services.hpp"
#include "gateway/grpc/services/single_request.hpp"
#include "gateway/grpc/services/watch_feed.hpp"

namespace troupe::gateway::grpc {

class services_actor : public actors::io_actor<caf::actor> {
 public:
  enum class token_rule : std::uint8_t { may_be_anonymous, must_be_named };

  services_actor(caf::actor_config& config, const actors::node_context& node,
                 services_settings settings);
  const char* name() const override { return "grpc_services"; }
  caf::behavior make_behavior() override;
  void on_exit() override;

  const services_settings& settings() const { return settings_; }

  // `then` takes a result of the request's response type. It is not called after the exit.
  // If it throws, it is called again with a failure.
  template <class Request, class Then>
  void ask(Request query, Then then) {
    using response = actors::answer_to<Request>;
    if (!node_.router)
      return;
    request(node_.router, caf::infinite, std::move(query))
        .then(
            [then](response& found) {
              if (!actors::completes(actors::fault_area::grpc, Request::descriptor()->name(),
                                     [&] { then(messages::result<response>(std::move(found))); }))
                then(messages::result<response>(actors::internal_error()));
            },
            [then](const caf::error& why) {
              then(messages::result<response>(actors::from_caf(why)));
            });
  }

  // Counts the call as a read for the rate limits and resolves its token. Then it calls `then`, or
  // finishes the call.
  void authenticate(const call_ptr& rpc, token_rule rule, std::function<void()> then);
  // Nothing: the token is accepted.
  std::optional<status> check_token(const std::string& token, token_rule rule) const;

  // Subscribes an authenticated call, until it ends or its token does.
  void watch(watch_feed& feed, const call_ptr& rpc);

  watch_feed roots;
  watch_feed lan_servers;
  watch_feed wan_servers;
  // A failure ends the watches, and the next watch starts the query again.
  actors::follower<> roots_query;
  actors::follower<> servers_query;

 private:
  void tick_later();
  void check_watches();
  void shed_if_outdated();
  void resolve_again(const std::string& token);

  services_settings settings_;
  std::atomic<bool> has_access_changed_ = false;
  actors::access_control::subscription access_changes_;
  std::set<std::string> resolving_;
  std::chrono::milliseconds shed_at_age_{0};
  actors::timer tick_{*this, [this] { check_watches(); }};
};

messages::RequestContext context_with(const std::string& token);
// Nothing: both are the default, the only one there is.
std::optional<status> check_tenancy(const std::string& partition, const std::string& name_space);

void add_acl_service(services_actor& self, method_table& methods);
void add_ca_service(services_actor& self, method_table& methods);
void add_dataplane_service(services_actor& self, method_table& methods);
void add_discovery_service(services_actor& self, method_table& methods);
void add_dns_service(services_actor& self, method_table& methods);

}  // namespace troupe::gateway::grpc
