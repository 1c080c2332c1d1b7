// Where `exec` and the agents that run its jobs meet: an event tells of the job, and all else
// stands in keys that end with the command's session:
//
//   PREFIX/SESSION/job                a RemoteExecJob
//   PREFIX/SESSION/NODE/ack           the node runs it
//   PREFIX/SESSION/NODE/out/0000a     some of its output; empty: it is still at work
//   PREFIX/SESSION/NODE/exit          its exit code
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::messages::remote_exec {

inline constexpr std::string_view event_name = "_rexec";
inline constexpr std::string_view default_prefix = "_rexec";
inline constexpr std::string_view job_name = "job";
inline constexpr std::string_view ack_name = "ack";
inline constexpr std::string_view exit_name = "exit";

// "PREFIX/SESSION/", cleaned as Go's path.Join() does it.
std::string folder_of(const std::string& prefix, const std::string& session);

// "out/0000a"
std::string output_key(std::uint32_t number);

// What an agent has written, by its key below the folder.
struct told_key {
  enum class kind : std::uint8_t { acknowledged, output, ended };
  kind what = kind::acknowledged;
  std::string_view node;
};
// None: it is no agent's.
std::optional<told_key> parse_told_key(std::string_view key);

}  // namespace troupe::messages::remote_exec
