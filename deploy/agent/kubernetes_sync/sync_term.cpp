#include "deploy/agent/kubernetes_sync/sync_term.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/catalog/kubernetes_sync.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using actors::steady_now;
using gateway::cli::attention;
using messages::errc;
using messages::result;

sync_term::sync_term(const sync_context& context)
    : context_(context),
      services_(context.options.feed, context.credentials, service_kind,
                [this](const auto& key, const auto* object) { on_service(key, object); }),
      slices_(context.options.feed, context.credentials, slice_kind,
              [this](const auto& key, const auto* object) {
                core_.set_slice(key, object == nullptr ? endpoint_slice() : parse_slice(*object));
              }) {}

result<void> sync_term::run() {
  while (!context_.is_canceled()) {
    if (auto read = drain_feeds(); !read)
      return read;
    if (auto synced = advance_catalog(); !synced)
      return synced;
    context_.status.report(problem());
    attention events{{context_.stop_descriptor, services_.descriptor(), slices_.descriptor()},
                     std::min({step_at_, services_.retry_at(), slices_.retry_at()})};
    wait_for(-1, 0, events);
  }
  return {};
}

sync_term::time_point sync_term::api_retry_at() const {
  time_point latest;
  for (const auto time : {services_.retry_at(), slices_.retry_at()}) {
    if (time != time_point::max())
      latest = std::max(latest, time);
  }
  return latest;
}

void sync_term::on_service(const std::string& key, const boost::json::object* object) {
  core_.set_external_name(key, object == nullptr ? endpoint_slice() : parse_external_name(*object));
  if (object == nullptr)
    return core_.set_service(key, std::nullopt);
  auto parsed = parse_service(*object, context_.options.selection);
  if (!parsed) {
    has_selected_ = true;
    actors::log::warn("sync: Service {} is invalid: {}", key, parsed.error().detail);
    return core_.set_invalid_service(key);
  }
  auto wanted = *std::move(parsed);
  if (wanted) {
    has_selected_ = true;
    for (const auto& each : wanted->warnings)
      actors::log::warn("sync: Service {}: {}", key, each);
  }
  core_.set_service(key, std::move(wanted));
}

// Changes that arrived during a write are coalesced, but cannot hold up the next for long.
result<void> sync_term::drain_feeds() {
  for (auto* feed : {&services_, &slices_}) {
    const auto end = steady_now() + 100ms;
    do {
      if (auto advanced = feed->advance(); !advanced)
        return advanced;
    } while (attention{{feed->descriptor()}}.is_called() && steady_now() < end);
  }
  return {};
}

result<void> sync_term::advance_catalog() {
  if (catalog_failing_since_ && steady_now() < step_at_)
    return {};
  const auto next = catalog_step();
  if (next) {
    step_at_ = *next;
    catalog_failing_since_.reset();
    return {};
  }
  const auto since = catalog_failing_since_.value_or(steady_now());
  if (next.error().code == errc::conflict || context_.is_canceled() ||
      steady_now() - since >= lasting_failure)
    return next.error();
  catalog_failing_since_ = since;
  catalog_failure_ = "catalog request failed: " + next.error().detail;
  actors::log::error("sync: {}", catalog_failure_);
  metrics().catalog_failures.add();
  step_at_ = steady_now() + 1s;
  return {};
}

// Returns when the next step is due, unless a feed has changes before.
result<sync_term::time_point> sync_term::catalog_step() {
  if (steady_now() >= renew_at_) {
    if (auto renewed = context_.node.renew_lock(); !renewed)
      return renewed.error();
    renew_at_ = steady_now() + 3s;
  }
  if (!services_.is_listed() || !slices_.is_listed())
    return renew_at_;
  if (auto repaired = repair_if_due(); !repaired)
    return repaired.error();
  const auto batch = core_.next_batch(steady_now());
  if (auto written = batch ? write(*batch) : result<void>(); !written)
    return written.error();
  if (auto sent = heartbeat_if_due(); !sent)
    return sent.error();
  if (batch)
    return steady_now();
  is_all_refused_ = has_refusal_ && !has_instances_;
  if (!std::exchange(has_caught_up_, true))
    log_initial_sync();
  return std::min({renew_at_, repair_at_, feed_problem().empty() ? heartbeat_at_ : renew_at_});
}

result<void> sync_term::repair_if_due() {
  if (steady_now() < repair_at_)
    return {};
  auto stored = context_.node.read();
  if (!stored)
    return stored.error();
  actors::log::debug("sync: read {} instances from the catalog", stored->readable.size());
  is_catalog_filtered_ = stored->is_filtered;
  if (is_catalog_filtered_)
    actors::log::warn("sync: {}", unreadable_instances);
  has_instances_ = !stored->readable.empty();
  has_refusal_ = false;
  core_.set_catalog(std::move(stored->readable));
  repair_at_ = steady_now() + context_.options.repair_interval;
  return {};
}

result<void> sync_term::write(const write_batch& batch) {
  const auto done = context_.node.write(batch);
  if (done) {
    actors::log::debug("sync: Service {}: wrote {} instances, removed {}", batch.service,
                       batch.written.size(), batch.removed.size());
    core_.committed(batch);
    has_instances_ = has_instances_ || !batch.written.empty();
    written_ += batch.written.size();
    removed_ += batch.removed.size();
    metrics().changes.add(static_cast<double>(batch.written.size() + batch.removed.size()));
  } else if (done.error().code == errc::bad_request) {
    actors::log::warn("sync: Service {} was refused: {}", batch.service, done.error().detail);
    core_.refused(batch);
    has_refusal_ = true;
    metrics().refusals.add();
  } else {
    repair_at_ = steady_now();  // the write may have been applied
    return done.error();
  }
  return {};
}

// A refused heartbeat does not stop the sync: servers with full disks still accept removals.
result<void> sync_term::heartbeat_if_due() {
  if (steady_now() < heartbeat_at_ || !feed_problem().empty())
    return {};
  heartbeat_at_ = steady_now() + messages::kubernetes_sync::heartbeat_interval;
  const auto now =
      std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(actors::unix_now_ns()));
  const auto sent = context_.node.heartbeat(now, write_problem().empty());
  if (sent) {
    metrics().last_success.set(static_cast<double>(now.count()));
    return {};
  }
  if (sent.error().code == errc::conflict || context_.is_canceled())
    return sent.error();
  actors::log::warn("sync: heartbeat failed: {}", sent.error().detail);
  metrics().catalog_failures.add();
  return {};
}

void sync_term::log_initial_sync() const {
  if (!has_selected_)
    actors::log::warn("sync: no Service is selected: check the namespaces and annotations");
  actors::log::info("sync: initial sync finished: written={} removed={}", written_, removed_);
}

std::string sync_term::feed_problem() const {
  return cloud_join::first_of({services_.problem(), slices_.problem()});
}

// One denied name is a fault of its Service. It is the sync's if it leaves wrong instances, or
// none.
std::string sync_term::write_problem() const {
  if (is_catalog_filtered_)
    return unreadable_instances;
  if (core_.has_outdated_instances())
    return "updates of some instances were refused; see the log";
  return is_all_refused_ ? "every write was refused; see the log" : "";
}

std::string sync_term::problem() const {
  if (catalog_failing_since_)
    return catalog_failure_;
  return cloud_join::first_of(
      {feed_problem(), has_caught_up_ ? "" : "the initial sync has not finished", write_problem()});
}

}  // namespace troupe::agent::kubernetes_sync
