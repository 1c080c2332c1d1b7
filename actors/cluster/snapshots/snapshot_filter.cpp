#include "actors/cluster/snapshots/snapshot_filter.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "actors/system/child_process.hpp"
#include "actors/system/http_text.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/text/utf8.hpp"
#include "storage/data_dir/data_directory.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors::snapshots {

namespace {

class filter_run {
 public:
  filter_run(const snapshot_filter& filter, int input, int output)
      : filter_(filter), input_(input), output_(output) {}

  messages::result<void> run() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0)
      return storage::file_failure(errno, "starting", "the filter");
    // It stays open here, so that no write raises SIGPIPE, and what the program leaves is known.
    const storage::owned_descriptor unread(ends[0]);
    feed_.emplace(ends[1]);
    ::fcntl(ends[1], F_SETFL, O_NONBLOCK);
    const bool is_interactive = filter_.stall_timeout.count() == 0;
    const auto child =
        start_child(filter_.command,
                    {.text = {}, .variables = {}, .is_ours = is_interactive, .descriptor = ends[0]},
                    child_output::errors_apart);
    if (!child)
      return failed("cannot start: " + child.error().detail);
    const storage::owned_descriptor exit(child->exit_descriptor);
    const storage::owned_descriptor output(child->output_descriptor);
    const storage::owned_descriptor errors(child->error_descriptor);
    auto pumped = pump(*child);
    if (!pumped)
      is_interactive ? static_cast<void>(::kill(child->pid, SIGKILL)) : kill_group(child->pid);
    const int code = take_exit_code(child->pid);
    int left = 0;
    if (!pumped)
      return pumped;
    if (code != 0)
      return failed(code < 0 ? "was killed" : fmt::format("has exited with {}", code));
    if (feed_ || ::ioctl(ends[0], FIONREAD, &left) != 0 || left > 0)
      return failed("has not read all of its standard input");
    if (first_output_.empty())
      return failed("has written nothing to its standard output");
    return first_output_ == first_input_ ? failed("has left the snapshot as it was")
                                         : messages::result<void>();
  }

 private:
  static constexpr std::size_t compared_bytes = 64;

  // Its arguments may be secret, so they are not shown.
  messages::failure failed(const std::string& what) const {
    const auto said = messages::in_one_line(messages::to_valid_utf8(trimmed(errors_)));
    return {messages::errc::failed, "the filter " + what + (said.empty() ? "" : ": " + said)};
  }

  // Until it has exited, and its output has ended.
  messages::result<void> pump(const child_process& child) {
    std::array<pollfd, 5> all{{{-1, POLLOUT, 0},
                               {child.output_descriptor, POLLIN, 0},
                               {child.error_descriptor, POLLIN, 0},
                               {child.exit_descriptor, POLLIN, 0},
                               {filter_.cancel_descriptor, POLLIN, 0}}};
    auto& [feed, output, errors, exit, cancel] = all;
    for (auto progress_at = steady_now(); output.fd >= 0 || exit.fd >= 0;) {
      feed.fd = feed_ ? feed_->value() : -1;
      const auto limit = filter_.stall_timeout;
      if (limit.count() > 0 && steady_now() - progress_at > limit)
        return failed(fmt::format("has made no progress for {} s", limit.count()));
      if (::poll(all.data(), all.size(), 1000) <= 0)
        continue;
      if (cancel.revents != 0)
        return failed("was canceled");
      if (exit.revents != 0)
        exit.fd = -1;
      if (errors.revents != 0)
        read_errors(errors.fd);
      auto done = feed.revents != 0 ? write_input() : messages::result<void>();
      done = done && output.revents != 0 ? read_output(output.fd) : done;
      if (!done)
        return done;
      if (feed.revents != 0 || output.revents != 0)
        progress_at = steady_now();
    }
    return {};
  }

  // Empty at the end. None: it has failed.
  std::optional<std::string_view> read_piece(int from) {
    const auto count = ::read(from, piece_.data(), piece_.size());
    if (count < 0)
      return std::nullopt;
    return std::string_view(piece_.data(), static_cast<std::size_t>(count));
  }

  void read_errors(int& from) {
    constexpr std::size_t bytes_max = 512;
    const auto piece = read_piece(from).value_or("");
    errors_ += piece.substr(0, bytes_max - errors_.size());
    from = piece.empty() ? -1 : from;
  }

  messages::result<void> write_input() {
    if (unsent_.empty()) {
      const auto piece = read_piece(input_);
      if (!piece)
        return storage::file_failure(errno, "reading", "the snapshot");
      unsent_ = *piece;
      first_input_ += piece->substr(0, compared_bytes - first_input_.size());
    }
    if (unsent_.empty())
      feed_.reset();
    else if (const auto count = feed_ ? ::write(feed_->value(), unsent_.data(), unsent_.size()) : 0;
             count > 0)
      unsent_.erase(0, static_cast<std::size_t>(count));
    return {};
  }

  messages::result<void> read_output(int& from) {
    const auto piece = read_piece(from);
    if (!piece || !storage::write_all(output_, *piece))
      return storage::file_failure(errno, "writing", "the filter's output");
    first_output_ += piece->substr(0, compared_bytes - first_output_.size());
    from = piece->empty() ? -1 : from;
    return check_space(output_);
  }

  const snapshot_filter& filter_;
  int input_;
  int output_;
  std::optional<storage::owned_descriptor> feed_;  // until all input is written
  std::string piece_ = std::string(std::size_t{64} << 10, '\0');
  std::string unsent_;
  std::string first_input_;
  std::string first_output_;
  std::string errors_;
};

bool looks_encrypted(const std::filesystem::path& file) {
  std::error_code ignored;
  std::string head(32, '\0');
  if (std::filesystem::is_regular_file(file, ignored))  // a pipe can be read only once
    std::ifstream(file).read(head.data(), std::ssize(head));
  return head.starts_with("age-encryption.org/") || head.starts_with("-----BEGIN AGE ") ||
         head.starts_with("-----BEGIN PGP MESSAGE") || head.starts_with('\x84') ||
         head.starts_with('\x85') || head.starts_with('\x8c');
}

}  // namespace

messages::result<void> run_filter(const snapshot_filter& filter, const std::filesystem::path& input,
                                  int output) {
  const storage::owned_descriptor file(::open(input.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.valid())
    return storage::file_failure(errno, "opening", input);
  return filter_run(filter, file.value(), output).run();
}

messages::result<std::optional<nameless_file>> decrypt_snapshot(const snapshot_filter& filter,
                                                                const std::filesystem::path& file,
                                                                const std::string& setting) {
  if (filter.command.empty() && looks_encrypted(file))
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("the snapshot is encrypted: give {}='age -d -i KEY_FILE', or another command "
                    "that decrypts it",
                    setting)};
  if (filter.command.empty())
    return std::optional<nameless_file>();
  auto plain = nameless_file::make(filter.scratch);
  if (const auto ran = plain ? run_filter(filter, file, plain->descriptor()) : plain.error(); !ran)
    return ran.error();
  return std::optional(*std::move(plain));
}

}  // namespace troupe::actors::snapshots
