// What a node writes of a job, key by key and one at a time: that it runs it, its output, its exit
// code. Pure.
//
// Output is gathered for a moment, so that a program that writes byte by byte makes few keys. While
// it writes nothing an empty piece is told now and then, or the command would take it for dead.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::actors::remote_exec {

using time_point = std::chrono::steady_clock::time_point;

class job_report {
 public:
  static constexpr std::size_t piece_bytes_max = 4096;
  static constexpr std::size_t output_bytes_max = 1 << 20;  // what comes after it is left out
  static constexpr std::chrono::milliseconds gather_time{200};
  static constexpr std::chrono::milliseconds silence_min{200};
  static constexpr std::chrono::minutes silence_max{1};

  // The command gives up on a node after `silence`.
  job_report(std::chrono::nanoseconds silence, time_point now);

  void add_output(std::string_view text, time_point now);
  void end(int exit_code) { exit_code_ = exit_code; }

  struct entry {
    std::string key;  // below the node's folder
    std::string value;

    bool operator==(const entry&) const = default;
  };
  // None: there is nothing to be told yet.
  std::optional<entry> next(time_point now);
  // When to ask for the next, if no output comes before.
  time_point due() const;
  bool is_over() const { return told_exit_; }

 private:
  bool has_piece(time_point now) const;
  entry take_piece();

  std::chrono::nanoseconds silence_;
  std::string output_;  // not told yet
  std::size_t output_bytes_ = 0;
  time_point output_since_;
  time_point told_at_;
  std::uint32_t pieces_ = 0;
  bool told_ack_ = false;
  bool told_exit_ = false;
  std::optional<int> exit_code_;
};

}  // namespace troupe::actors::remote_exec
