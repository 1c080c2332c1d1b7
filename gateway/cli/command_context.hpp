// One run of a command: its terminal, arguments, flags and API client.
#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gateway::cli {

class command_context : public terminal {
 public:
  command_context(const command& which, std::vector<std::string> arguments, const terminal& with);
  command_context(const command_context&) = delete;
  command_context& operator=(const command_context&) = delete;

  void add_format_flag(const std::string& help = "Output format: pretty or json.");
  bool is_json() const { return format_ == "json"; }

  // Adds the client's flags, and parses the arguments. Returns an exit code if that ends the
  // command: help was printed, the words do not fit the command's syntax, or only the flags were
  // wanted. A command does nothing before this call but declare its flags.
  std::optional<int> parse();
  // The same for a command that contacts no agent.
  std::optional<int> parse_without_client();

  // Both print `why` on standard error, the second with a pointer to the help, and return the exit
  // code.
  int fail(std::string_view why) const;
  int usage_error(std::string_view why, std::string_view suggestion = {}) const;

  const command& self;
  std::vector<std::string> args;  // after the command's name; parse() moves the flags to the front
  messages::go_flags flags;
  api_client client;

 private:
  std::string format_ = "pretty";
  std::atomic<bool> has_warned_of_acls_ = false;  // copies of the client run in other threads
};

}  // namespace troupe::gateway::cli
