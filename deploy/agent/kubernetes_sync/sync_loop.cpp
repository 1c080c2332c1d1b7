#include "deploy/agent/kubernetes_sync/sync_loop.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using actors::steady_now;
using gateway::cli::attention;
using messages::errc;
using messages::result;

namespace {

// Lasts while the lock is held and no change was missed. Each term starts from new lists, so
// nothing is ever removed for what a replica knew before an outage or a takeover.
class sync_term {
 public:
  sync_term(const sync_options& options, catalog_node& node)
      : options_(&options),
        node_(&node),
        services_(options.feed, "/api/v1", "Service",
                  [this](const auto& object, bool is_deleted) { on_service(object, is_deleted); }),
        slices_(options.feed, "/apis/discovery.k8s.io/v1", "EndpointSlice",
                [this](const auto& object, bool is_deleted) {
                  core_.set_slice(object_key(object),
                                  is_deleted ? endpoint_slice() : parse_slice(object));
                }) {}

  result<void> run() {
    while (!options_->feed.is_canceled()) {
      if (auto read = drain_feeds(); !read)
        return read;
      const auto next = steady_now() < retry_at_ ? retry_at_ : catalog_step();
      if (next) {
        attention events{{options_->stop_descriptor, services_.descriptor(), slices_.descriptor()},
                         *next};
        wait_for(-1, 0, events);
      } else if (next.error().code == errc::conflict || options_->feed.is_canceled()) {
        return next.error();
      } else {
        actors::log::error("sync: catalog request failed: {}", next.error().detail);
        // A write may have been applied, so the catalog is read again.
        retry_at_ = repair_at_ = steady_now() + 1s;
      }
    }
    return {};
  }

 private:
  using time_point = attention::clock::time_point;

  void on_service(const boost::json::object& object, bool is_deleted) {
    const auto key = object_key(object);
    if (is_deleted)
      return core_.set_service(key, std::nullopt);
    auto parsed = parse_service(object, options_->selection);
    has_selected_ = has_selected_ || !parsed || parsed->has_value();
    if (const auto* made = parsed ? &*parsed : nullptr; made != nullptr && made->has_value()) {
      for (const auto& each : (*made)->warnings)
        actors::log::warn("sync: Service {}: {}", key, each);
    }
    if (parsed)
      return core_.set_service(key, *std::move(parsed));
    actors::log::warn("sync: Service {} is invalid: {}", key, parsed.error().detail);
    core_.set_invalid_service(key);
  }

  // Changes that arrived during a write are coalesced, but cannot hold up the next for long.
  result<void> drain_feeds() {
    for (auto* feed : {&services_, &slices_}) {
      const auto end = steady_now() + 100ms;
      do {
        if (auto advanced = feed->advance(); !advanced)
          return advanced;
      } while (attention{{feed->descriptor()}}.is_called() && steady_now() < end);
    }
    return {};
  }

  // Returns when the next step is due, unless a feed has changes before.
  result<time_point> catalog_step() {
    if (steady_now() >= renew_at_) {
      if (auto renewed = node_->renew_lock(); !renewed)
        return renewed.error();
      renew_at_ = steady_now() + 3s;
    }
    if (!services_.is_listed() || !slices_.is_listed())
      return renew_at_;
    if (steady_now() >= repair_at_) {
      auto stored = node_->read();
      if (!stored)
        return stored.error();
      actors::log::debug("sync: read {} instances from the catalog", stored->size());
      core_.set_catalog(*std::move(stored));
      repair_at_ = steady_now() + options_->repair_interval;
    }
    if (const auto batch = core_.next_batch())
      return write(*batch);
    if (!std::exchange(has_caught_up_, true)) {
      if (!has_selected_)
        actors::log::warn("sync: no Service is selected: check the namespaces and annotations");
      actors::log::info("sync: initial sync finished: written={} removed={}", written_, removed_);
    }
    return std::min(renew_at_, repair_at_);
  }

  result<time_point> write(const write_batch& batch) {
    if (const auto done = node_->write(batch)) {
      actors::log::debug("sync: Service {}: wrote {} instances, removed {}", batch.service,
                         batch.written.size(), batch.removed.size());
      core_.committed(batch);
      written_ += batch.written.size();
      removed_ += batch.removed.size();
    } else if (done.error().code == errc::bad_request) {
      actors::log::warn("sync: Service {} was refused: {}", batch.service, done.error().detail);
      core_.refused(batch);
    } else {
      return done.error();
    }
    return steady_now();
  }

  const sync_options* options_;
  catalog_node* node_;
  sync_core core_;
  object_feed services_;
  object_feed slices_;
  time_point renew_at_;
  time_point repair_at_;
  time_point retry_at_;
  bool has_caught_up_ = false;
  bool has_selected_ = false;
  std::size_t written_ = 0;
  std::size_t removed_ = 0;
};

result<void> lock_and_sync(const sync_options& options, catalog_node& node) {
  auto locked = node.try_lock();
  if (locked && !*locked)
    actors::log::info("sync: another replica holds the lock");
  while (locked && !*locked)
    locked = node.try_lock();
  if (!locked)
    return locked.error();
  actors::log::info("sync: holding the lock");
  return sync_term(options, node).run();
}

}  // namespace

void run_sync_loop(const sync_options& options, catalog_node& node) {
  for (auto backoff = 1s; !options.feed.is_canceled(); backoff = std::min(2 * backoff, 16s)) {
    const auto started = steady_now();
    const auto ended = lock_and_sync(options, node);
    if (ended || options.feed.is_canceled())
      break;
    if (steady_now() - started >= options.feed.watch_timeout)
      backoff = 1s;
    if (ended.error().http_status == object_feed::status_expired) {
      actors::log::info("sync: {}; listing again", ended.error().detail);
    } else {
      actors::log::error("sync: {}; retrying in {}s", ended.error().detail, backoff.count());
      node.unlock();  // another replica may fare better
    }
    attention pause{{options.stop_descriptor}, steady_now() + backoff};
    wait_for(-1, 0, pause);
  }
  node.unlock();
}

}  // namespace troupe::agent::kubernetes_sync
