#include "actors/cluster/snapshots/schedule_runner.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "messages/go_compat/go_duration.hpp"

namespace troupe::actors::snapshots {

schedule_runner::schedule_runner(schedule_settings settings, schedule_host host)
    : settings_(std::move(settings)), host_(std::move(host)), core_(settings_.interval) {}

std::chrono::nanoseconds schedule_runner::next_wait() const {
  return std::min<std::chrono::nanoseconds>(core_.time_left(host_.now().monotonic),
                                            std::chrono::hours{1});
}

void schedule_runner::survey(const std::string& datacenter) {
  const auto names = settings_.store->names();
  // Once only: write-only credentials are a valid setup.
  if (!std::exchange(listing_fails_, !names) && !names)
    report_problem(schedule_event::warning,
                   "cannot list existing snapshots, saving regardless: " + names.error().detail);
  if (!names)
    return;
  const auto known = core_.future_dated();
  const auto times = saved_times(*names, datacenter);
  core_.on_listed(times, host_.now());
  if (core_.future_dated() <= known)
    return;
  const auto newest = *std::max_element(times.begin(), times.end());
  const auto name = std::find_if(names->begin(), names->end(), [&](const std::string& each) {
    return saved_at(each, datacenter) == newest;
  });
  report_problem(schedule_event::warning,
                 fmt::format("ignoring {} snapshot(s) dated in the future, up to {}: check the "
                             "clocks, and rename or delete them",
                             core_.future_dated(), settings_.store->place_of(*name)));
}

bool schedule_runner::is_due(const std::string& datacenter) {
  if (next_wait().count() > 0)
    return false;
  survey(datacenter);
  return next_wait().count() == 0;
}

void schedule_runner::save(const std::string& datacenter, const fill_file& write) {
  const auto began = host_.now();
  const auto saved = settings_.store->save(write, datacenter, began.unix_s);
  if (!saved)
    return fail(saved.error().detail);
  core_.on_saved(began, host_.now().monotonic);
  host_.report(schedule_event::saved, settings_.store->place_of(saved->name));
  if (!settings_.retention.keeps_all())
    apply_retention(datacenter, saved->name, began.unix_s);
}

void schedule_runner::fail(const std::string& why) {
  const auto now = host_.now().monotonic;
  core_.on_failed(now);
  report_problem(
      schedule_event::save_failed,
      fmt::format("{}; next attempt in {}", why, messages::to_go_duration(core_.time_left(now))));
}

void schedule_runner::apply_retention(const std::string& datacenter, const std::string& just_saved,
                                      std::int64_t unix_s) {
  const auto names = settings_.store->names();
  if (!names)
    return report_problem(schedule_event::retention_failed,
                          "old snapshots were not deleted: " + names.error().detail);
  if (std::find(names->begin(), names->end(), just_saved) == names->end())
    report_problem(schedule_event::retention_failed,
                   fmt::format("the store does not list {}, which was just saved: old snapshots "
                               "may pile up",
                               settings_.store->place_of(just_saved)));
  auto old = names_to_remove(*names, datacenter, settings_.retention, unix_s);
  std::erase(old, just_saved);
  remove_all(old);
}

// Goes on after a refusal: Object Lock protects some files and not others.
void schedule_runner::remove_all(const std::vector<std::string>& newest_first) {
  const auto deadline = host_.now().monotonic + retention_time_max;
  auto left = newest_first.size();
  std::string why;
  for (auto place = newest_first.size(); place > 0; --place) {
    if (host_.is_stopping() || host_.now().monotonic >= deadline)
      break;
    if (const auto removed = settings_.store->remove(newest_first[place - 1]))
      --left;
    else if (why.empty())
      why = removed.error().detail;
  }
  if (left > 0)
    report_problem(schedule_event::retention_failed,
                   fmt::format("{} of {} old snapshots were not deleted: {}", left,
                               newest_first.size(), why.empty() ? "timed out" : why));
}

void schedule_runner::report_problem(schedule_event event, const std::string& text) const {
  if (!host_.is_stopping())
    host_.report(event, text);
}

}  // namespace troupe::actors::snapshots
