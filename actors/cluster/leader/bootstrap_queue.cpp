#include "actors/cluster/leader/bootstrap_queue.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

// Other kinds follow.
constexpr auto bootstrap_order = std::to_array<std::string_view>(
    {"mesh", "proxy-defaults", "service-defaults", "service-intentions", "service-resolver",
     "service-splitter", "service-router"});

}  // namespace

bootstrap_queue::bootstrap_queue(std::vector<messages::ConfigEntry> entries)
    : left_(std::move(entries)) {
  std::ranges::stable_sort(left_, {}, [](const messages::ConfigEntry& entry) {
    return std::ranges::find(bootstrap_order, messages::config_entries::kind_of(entry));
  });
}

const messages::ConfigEntry* bootstrap_queue::current() const {
  return next_ < left_.size() ? &left_[next_] : nullptr;
}

void bootstrap_queue::on_exists() {
  left_.erase(left_.begin() + static_cast<std::ptrdiff_t>(next_));
  has_progressed_ = true;
  continue_after_progress();
}

void bootstrap_queue::on_failed(const std::string& why) {
  const auto& entry = left_.at(next_++);
  failures_.push_back(messages::config_entries::kind_of(entry) + " " +
                      messages::go_quote(messages::config_entries::name_of(entry)) + ": " + why);
  continue_after_progress();
}

void bootstrap_queue::restart() {
  next_ = 0;
  has_progressed_ = false;
  failures_.clear();
}

bool bootstrap_queue::has_restrictions() const {
  return std::ranges::any_of(left_, [](const messages::ConfigEntry& entry) {
    return entry.has_service_intentions() || entry.has_mesh();
  });
}

void bootstrap_queue::continue_after_progress() {
  if (next_ == left_.size() && has_progressed_)
    restart();
}

}  // namespace troupe::actors
