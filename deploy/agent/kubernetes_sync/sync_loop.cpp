#include "deploy/agent/kubernetes_sync/sync_loop.hpp"

#include <algorithm>
#include <list>
#include <string>

#include <poll.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using actors::steady_now;
using messages::result;

namespace {

// Time for a standby to take the lock.
constexpr auto lock_retry_pause = 2s;

// A standby is ready while it could take over. Otherwise a rollout with wrong credentials would
// replace the replicas that work.
class standby_check {
 public:
  explicit standby_check(const sync_context& context) : context_(context) {}

  // Returns why the standby is not ready, or nothing. It waits briefly: the session needs renewal.
  std::string advance() {
    if (steady_now() >= next_round_at_)
      start_round();
    return cloud_join::first_of({token_problem_, read_first_pages()});
  }

 private:
  // Credentials expire and policies change, so the check repeats.
  void start_round() {
    const auto allowed = context_.node.check_permissions();
    token_problem_ = allowed ? "" : allowed.error().detail;
    if (!allowed && allowed.error().code != messages::errc::forbidden)
      return;
    next_round_at_ = steady_now() + context_.options.repair_interval;
    if (!unproven_.empty())  // a new feed would forget Retry-After
      return;
    for (const auto kind : {service_kind, slice_kind})
      unproven_.emplace_back(context_.options.feed, context_.credentials, kind,
                             [](const auto&, const auto*) {});
  }

  std::string read_first_pages() {
    gateway::cli::attention deadline{{context_.stop_descriptor}, steady_now() + 2s};
    while (!unproven_.empty()) {
      auto& feed = unproven_.front();
      const auto advanced = feed.advance();
      if (feed.has_read_page())
        unproven_.pop_front();
      else if (!advanced || feed.descriptor() < 0 ||
               wait_for(feed.descriptor(), POLLIN, deadline) != gateway::cli::end_of_wait::ready)
        return feed.problem();
    }
    return {};
  }

  sync_context context_;
  sync_term::time_point next_round_at_;
  std::string token_problem_;
  std::list<object_feed> unproven_;
};

result<void> wait_for_lock(const sync_context& context) {
  standby_check standby(context);
  auto locked = context.node.try_lock();
  if (locked && !*locked)
    actors::log::info("sync: another replica holds the lock");
  while (locked && !*locked) {
    context.status.report(standby.advance());
    locked = context.node.try_lock();
  }
  if (locked)
    return {};
  metrics().catalog_failures.add();
  return locked.error();
}

result<void> run_term(const sync_context& context, sync_term& term) {
  if (auto locked = wait_for_lock(context); !locked)
    return locked;
  actors::log::info("sync: holding the lock");
  metrics().active.set(1);
  auto ended = term.run();
  metrics().active.set(0);
  return ended;
}

}  // namespace

void run_sync_loop(const sync_context& context) {
  while (!context.is_canceled()) {
    sync_term term(context);
    const auto ended = run_term(context, term);
    if (ended || context.is_canceled())
      break;
    actors::log::error("sync: {}; retrying without the lock", ended.error().detail);
    context.status.report(ended.error().detail);
    context.node.unlock();
    gateway::cli::attention pause{{context.stop_descriptor},
                                  std::max(steady_now() + lock_retry_pause, term.api_retry_at())};
    wait_for(-1, 0, pause);
  }
  context.node.unlock();
}

}  // namespace troupe::agent::kubernetes_sync
