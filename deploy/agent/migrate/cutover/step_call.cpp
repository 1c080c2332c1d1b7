#include "deploy/agent/migrate/cutover/step_call.hpp"

#include <array>
#include <cerrno>
#include <csignal>

#include <boost/algorithm/string/trim.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <re2/re2.h>
#include <spawn.h>
#include <sys/wait.h>

#include "actors/runtime/outside.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

using messages::errc;
using messages::failure;
using messages::result;

step_call::step_call(const remote_shell& shell, const server_status& server,
                     const std::string& input)
    : deadline_(actors::steady_now() + shell.timeout) {
  spawned_ = spawn(shell, server, input);
}

// A step that is still running fails at its next message.
step_call::~step_call() {
  output_.reset();
  if (pid_ != 0 && ::kill(pid_, SIGTERM) == 0)
    ::waitpid(pid_, nullptr, 0);
}

result<void> step_call::spawn(const remote_shell& shell, const server_status& server,
                              const std::string& input) {
  const storage::owned_descriptor request(::open(input.c_str(), O_RDONLY | O_CLOEXEC));
  const auto errors = gateway::cli::inherited_memory_file("");
  if (!errors)
    return errors.error();
  errors_.emplace(*errors);
  std::array<int, 2> ends{};
  if (!request.valid() || ::pipe2(ends.data(), O_CLOEXEC) != 0)
    return storage::file_failure(errno, "starting", "/bin/sh");
  output_.emplace(ends[0]);
  const storage::owned_descriptor written(ends[1]);
  const bool has_command = RE2::PartialMatch(shell.command, R"(\$\{?3)");
  std::array<std::string, 7> words{"/bin/sh",
                                   "-c",
                                   has_command ? shell.command : shell.command + R"( "$3")",
                                   "sh",
                                   server.name,
                                   server.address,
                                   shell.troupe + " migrate step"};
  std::array<char*, words.size() + 1> arguments{};
  std::ranges::transform(words, arguments.begin(), [](std::string& each) { return each.data(); });
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, request.value(), STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, written.value(), STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, *errors, STDERR_FILENO);
  const int error =
      ::posix_spawn(&pid_, arguments[0], &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  return error == 0 ? result<void>() : storage::file_failure(error, "starting", "/bin/sh");
}

result<void> step_call::read_more() {
  gateway::cli::attention limit;
  limit.until = deadline_;
  if (gateway::cli::wait_for(output_->value(), POLLIN, limit) != gateway::cli::end_of_wait::ready)
    return failure{errc::timed_out, "no response within -timeout"};
  std::string piece(std::size_t{64} << 10, '\0');
  if (const auto count = ::read(output_->value(), piece.data(), piece.size()); count > 0) {
    unread_.append(piece, 0, static_cast<std::size_t>(count));
    return {};
  }
  const auto errors = boost::algorithm::trim_copy(
      storage::read_small_file(fmt::format("/proc/self/fd/{}", errors_->value())));
  return failure{errc::io, "the command of -run ended without a result" +
                               (errors.empty() ? "" : ": " + errors)};
}

result<boost::json::object> step_call::await(const listener& on_message) {
  for (auto done = spawned_;; done = read_more()) {
    for (auto end = unread_.find('\n'); done && end != std::string::npos;
         end = unread_.find('\n')) {
      const auto line = unread_.substr(0, end);
      unread_.erase(0, end + 1);
      if (!line.starts_with(step_prefix))
        continue;
      const auto message = gateway::cli::parse_object(line.substr(step_prefix.size()));
      if (message && message->contains("Result"))
        return gateway::cli::object_at(*message, "Result");
      if (message && message->contains("Error"))
        return failure{errc::failed, gateway::cli::text_at(*message, "Error")};
      done = message ? on_message(*message) : message.error();
    }
    if (!done)
      return done.error();
  }
}

result<void> step_call::receive(int into, std::uint64_t bytes) {
  for (;;) {
    const auto piece = std::string_view(unread_).substr(0, bytes);
    if (!storage::write_all(into, piece))
      return storage::file_failure(errno, "writing", "a temporary file in TMPDIR");
    bytes -= piece.size();
    unread_.clear();
    if (bytes == 0)
      return {};
    if (auto read = read_more(); !read)
      return read;
  }
}

}  // namespace troupe::agent::migrate
