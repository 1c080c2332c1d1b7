// Carries out a schedule_core on a store: list, save, delete old files, report. Its calls block.
// A server's actor and `troupe snapshot agent` drive it the same way:
//
//   wait for next_wait(); if is_due(), then save() or fail(); repeat
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/cluster/snapshots/kept_files.hpp"
#include "actors/cluster/snapshots/schedule_core.hpp"
#include "actors/cluster/snapshots/snapshot_store.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

struct schedule_settings {
  std::shared_ptr<snapshot_store> store;
  std::chrono::nanoseconds interval{0};
  keeping retention = {};
};

enum class schedule_event : std::uint8_t {
  saved,             // the text is where
  save_failed,       // the text is why
  retention_failed,  // the snapshot is saved, but old ones remain
  warning,
};

struct schedule_host {
  std::function<schedule_time()> now;
  std::function<bool()> is_stopping;  // then failures are cancellations, and are not reported
  std::function<void(schedule_event, const std::string& text)> report;
};

class schedule_runner {
 public:
  // Slow deletions must not delay the next snapshot for long.
  static constexpr std::chrono::minutes retention_time_max{5};

  schedule_runner(schedule_settings settings, schedule_host host);

  // An hour at most, so that it can be added to any clock.
  std::chrono::nanoseconds next_wait() const;
  // Learns from the store what other writers have saved. A failure postpones nothing.
  void survey(const std::string& datacenter);
  // Surveys the store before it says yes.
  bool is_due(const std::string& datacenter);
  // Old files are deleted only after a successful save.
  void save(const std::string& datacenter, const fill_file& write);
  // A snapshot was due and could not be begun.
  void fail(const std::string& why);

  const schedule_core& core() const { return core_; }

 private:
  void apply_retention(const std::string& datacenter, const std::string& just_saved,
                       std::int64_t unix_s);
  void remove_all(const std::vector<std::string>& newest_first);
  void report_problem(schedule_event event, const std::string& text) const;

  schedule_settings settings_;
  schedule_host host_;
  schedule_core core_;
  bool listing_fails_ = false;
};

}  // namespace troupe::actors::snapshots
