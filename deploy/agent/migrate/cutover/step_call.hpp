// Runs `troupe migrate step` on a server, through the operator's shell command.
//
// The request is a line of JSON on standard input, so that no token is in a command line. Each
// message back is a line of JSON after step_prefix; other lines, such as a login banner, are
// skipped. A snapshot follows its request or its result as raw bytes.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json.hpp>

#include "deploy/agent/migrate/cutover/move_plan.hpp"
#include "messages/result.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::agent::migrate {

inline constexpr std::string_view step_prefix = "troupe-step: ";

struct remote_shell {
  std::string command;  // with $1, $2 and, unless it is to be appended, $3
  std::string troupe = "troupe";
  std::chrono::nanoseconds timeout = std::chrono::minutes{10};  // for each step
};

class step_call {
 public:
  // `input` is opened anew, so that several calls can read it.
  step_call(const remote_shell& shell, const server_status& server, const std::string& input);
  ~step_call();
  step_call(const step_call&) = delete;
  step_call& operator=(const step_call&) = delete;

  // Gets the messages before the result. Its failure ends the call.
  using listener = std::function<messages::result<void>(const boost::json::object&)>;
  messages::result<boost::json::object> await(const listener& on_message);
  // The bytes after the result.
  messages::result<void> receive(int into, std::uint64_t bytes);

 private:
  messages::result<void> spawn(const remote_shell& shell, const server_status& server,
                               const std::string& input);
  messages::result<void> read_more();

  std::chrono::steady_clock::time_point deadline_;
  std::optional<storage::owned_descriptor> output_;
  std::optional<storage::owned_descriptor> errors_;
  std::string unread_;
  int pid_ = 0;
  messages::result<void> spawned_;
};

}  // namespace troupe::agent::migrate
