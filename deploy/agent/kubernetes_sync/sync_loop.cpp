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

// A standby is ready once it has read a page of each kind. Otherwise a rollout with wrong
// credentials would replace the replicas that work.
class standby_check {
 public:
  explicit standby_check(const sync_context& context) : stop_descriptor_(context.stop_descriptor) {
    for (const auto kind : {service_kind, slice_kind})
      unproven_.emplace_back(context.options.feed, context.credentials, kind,
                             [](const auto&, const auto*) {});
  }

  // Returns why the standby is not ready, or nothing. It waits briefly: the session needs renewal.
  std::string advance() {
    gateway::cli::attention deadline{{stop_descriptor_}, steady_now() + 2s};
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

 private:
  int stop_descriptor_;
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
