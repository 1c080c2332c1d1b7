#include "actors/telemetry/actor_meter.hpp"

#include <map>
#include <mutex>
#include <string>
#include <unordered_set>

#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

struct actor_meter::kind_metrics {
  explicit kind_metrics(const char* kind)
      : queue_length(process_metrics().gauge({"actor.queue_length", {{"actor", kind}}},
                                             "Messages that wait for the actors of one kind.")),
        messages(process_metrics().counter({"actor.messages", {{"actor", kind}}},
                                           "Messages handled by the actors of one kind.")),
        handling_time(process_metrics().sample(
            {"actor.handling_time", {{"actor", kind}}},
            "Time to handle one message, in milliseconds. A busy actor times one in 61.")) {}

  gauge_metric& queue_length;
  counter_metric& messages;
  sample_metric& handling_time;
  std::unordered_set<actor_meter*> meters;
};

struct actor_meter::all_kinds {
  // Never destroyed: a detached actor may end after main().
  static all_kinds& get() {
    static auto& all = *new all_kinds;
    return all;
  }

  std::mutex mutex;
  std::map<std::string, kind_metrics> by_name;
};

void actor_meter::open(const char* kind) {
  auto& all = all_kinds::get();
  const std::lock_guard lock(all.mutex);
  kind_ = &all.by_name.try_emplace(kind, kind).first->second;
  kind_->meters.insert(this);
}

void actor_meter::close() {
  const std::lock_guard lock(all_kinds::get().mutex);
  if (kind_ != nullptr && kind_->meters.erase(this) != 0)
    publish();
}

void actor_meter::add_time(std::chrono::nanoseconds time) {
  kind_->handling_time.add(time);
}

// Returns the queue length.
std::uint64_t actor_meter::publish() {
  const auto dequeued = dequeued_.load();
  if (const auto count = dequeued - published_.exchange(dequeued); count != 0)
    kind_->messages.add_batch(count, static_cast<double>(count));
  return enqueued_.load() - dequeued;
}

void actor_meter::publish_all() {
  auto& all = all_kinds::get();
  const std::lock_guard lock(all.mutex);
  for (auto& [name, kind] : all.by_name) {
    std::uint64_t waiting = 0;
    for (auto* meter : kind.meters)
      waiting += meter->publish();
    kind.queue_length.set(static_cast<double>(waiting));
  }
}

}  // namespace troupe::actors
