#include "actors/mesh/ca/authority_configuration.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "actors/authorization/own_request.hpp"
#include "actors/mesh/ca/commands.hpp"
#include "actors/rpc/patience.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/command.pb.h"

namespace troupe::actors::router {

using messages::errc;

namespace {

// The leader changes the CA too, as after a start. A plan that lost to such a write is made again.
constexpr int ca_plans_max = 4;

// Before the caller's timeout, to commit in.
constexpr std::chrono::milliseconds commit_margin{1000};

class configuration_flow : public std::enable_shared_from_this<configuration_flow> {
 public:
  configuration_flow(router_state& router, state_reader_actor reader, m::CaConfigure request,
                     caf::typed_response_promise<m::CaConfigured> promise)
      : router_(router),
        reader_(std::move(reader)),
        request_(std::move(request)),
        promise_(std::move(promise)) {}

  // A key can take longer than the caller waits. It must not be told of a timeout, and the root be
  // rotated afterwards.
  void start() {
    const auto timeout = patience_of(request_, router_.hold_timeout());
    router_.after(timeout - std::min(timeout / 4, commit_margin), [weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->on_deadline();
    });
    plan();
  }

 private:
  void plan() {
    is_planning_ = true;
    ++plans_;
    const auto self = shared_from_this();
    router_.request(reader_, caf::infinite, request_)
        .then([self](m::CaConfigured& planned) { self->on_planned(planned); },
              [self](const caf::error& why) { self->fail(why); });
  }

  void on_deadline() {
    is_late_ = true;
    if (is_planning_ && !router_.has_exited())
      fail(
          to_caf({errc::failed,
                  "timed out preparing the new CA configuration, and nothing was changed: try "
                  "again. If the server is too busy to generate an RSA key, supply a PrivateKey"}));
  }

  void on_planned(m::CaConfigured& planned) {
    is_planning_ = false;
    if (has_failed_)
      return;
    if (planned.refused_with() != 0)
      return fail(to_caf({static_cast<errc>(planned.refused_with()), planned.why()}));
    response_.set_csr(planned.csr());
    if (!planned.has_update()) {
      promise_.deliver(response_);
      return;
    }
    auto proposal = as_this_node<m::Propose>();
    proposal.mutable_command()->mutable_ca_update()->Swap(planned.mutable_update());
    const auto self = shared_from_this();
    router_.request(caf::actor_cast<router_actor>(&router_), caf::infinite, std::move(proposal))
        .then([self](const m::CommandResult& outcome) { self->on_written(outcome); },
              [self](const caf::error& why) { self->fail(why); });
  }

  void on_written(const m::CommandResult& outcome) {
    if (!outcome.error().empty())
      fail(to_caf({errc::failed, outcome.error()}));
    else if (outcome.done())
      promise_.deliver(response_);
    else if (plans_ < ca_plans_max && !is_late_)
      plan();
    else
      fail(to_caf({errc::conflict, "the CA configuration keeps changing; try again"}));
  }

  void fail(const caf::error& why) {
    if (!std::exchange(has_failed_, true))
      promise_.deliver(why);
  }

  router_state& router_;
  state_reader_actor reader_;
  m::CaConfigure request_;
  caf::typed_response_promise<m::CaConfigured> promise_;
  m::CaConfigured response_;
  int plans_ = 0;
  bool is_planning_ = false;
  bool is_late_ = false;
  bool has_failed_ = false;
};

}  // namespace

void configure_authority(router_state& router, const state_reader_actor& reader,
                         m::CaConfigure request,
                         caf::typed_response_promise<m::CaConfigured> answer) {
  std::make_shared<configuration_flow>(router, reader, std::move(request), std::move(answer))
      ->start();
}

}  // namespace troupe::actors::router

namespace troupe::actors {

bool command_rule<m::CaUpdate>::route(m::Propose& request, router::router_state& router) {
  const auto& update = request.command().ca_update();
  const auto& root = update.root().root();
  if (!update.has_root() || root.id() == update.expected_root_id())
    return false;
  auto details = fmt::format("root={} previous={} key={}-{}", root.id(), update.expected_root_id(),
                             root.private_key_type(), root.private_key_bits());
  auto promise = router.make_response_promise<m::CommandResult>();
  router.request(router.own_node().raft_peer, caf::infinite, std::move(request))
      .then(
          [promise, details = std::move(details)](m::CommandResult& outcome) mutable {
            if (outcome.done())
              log::info("connect.ca: rotated the root CA: {}", details);
            promise.deliver(std::move(outcome));
          },
          [promise](const caf::error& why) mutable { promise.deliver(why); });
  return true;
}

}  // namespace troupe::actors
