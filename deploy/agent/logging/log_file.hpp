// The log in a file of its own. One that is full or old enough is renamed, with the time in
// nanoseconds before its ending (agent-1771234567890123456.log), and a new one begun; the names are
// Consul's, so what collects them goes on to. Not for several threads at once.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

class log_file {
 public:
  using time_point = std::chrono::system_clock::time_point;

  // A path that ends with a slash is a folder: the file there is consul.log. Fails with a line that
  // names the file.
  static messages::result<log_file> open(const log_file_options& options);
  ~log_file();
  log_file(log_file&& other) noexcept;
  log_file& operator=(log_file&&) = delete;

  // A line with its end. What the disk does not take is lost: the agent goes on without.
  std::error_code write(std::string_view line, time_point now);
  // Starts a new file if another program has renamed or deleted this one.
  std::error_code reopen_if_moved();

 private:
  log_file(log_file_options options, std::filesystem::path path)
      : options_(std::move(options)), path_(std::move(path)) {}

  bool reopen();
  void rotate(time_point now);
  std::filesystem::path rotated(std::string_view when) const;
  void remove_oldest() const;

  log_file_options options_;
  std::filesystem::path path_;
  int descriptor_ = -1;
  bool rotates_ = true;         // false for devices and pipes, such as /dev/stdout
  bool ends_mid_line_ = false;  // after a failed write
  time_point since_;            // the last change before it was opened, or its beginning
  std::uint64_t bytes_ = 0;     // written since
};

}  // namespace troupe::agent
