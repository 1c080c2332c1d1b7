#include "actors/health_prober/probes/child_run.hpp"

#include <array>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>

#include "messages/limits/checks.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

messages::result<std::weak_ptr<child_run>> child_run::start(
    asio::io_context& io, const std::vector<std::string>& arguments, const child_input& input,
    listener told) {
  const auto child = start_child(arguments, input);
  if (!child)
    return child.error();
  const auto run = std::make_shared<child_run>(io, *child, std::move(told));
  run->wait();
  run->read();
  return std::weak_ptr(run);
}

child_run::child_run(asio::io_context& io, const child_process& child, listener told)
    : told_(std::move(told)),
      exit_(io, child.exit_descriptor),
      pipe_(io, child.output_descriptor),
      pid_(child.pid) {
  error_code ignored;
  pipe_.non_blocking(true, ignored);
}

child_run::~child_run() {
  if (pid_ > 0) {  // the io_context has gone before the child
    kill();
    take_exit_code(pid_);
  }
}

void child_run::kill() const {
  if (pid_ > 0)
    kill_group(pid_);
}

void child_run::wait() {
  exit_.async_wait(asio::posix::descriptor_base::wait_read,
                   [self = shared_from_this()](const error_code&) { self->on_exit(); });
}

// Waits, then reads at once: nothing is ever read that on_exit() would not see.
void child_run::read() {
  pipe_.async_wait(asio::posix::descriptor_base::wait_read,
                   [self = shared_from_this()](const error_code& failed) {
                     if (!failed && self->read_some())
                       self->read();
                   });
}

// False at the end.
bool child_run::read_some() {
  std::array<char, 4096> piece;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  error_code error;
  const std::size_t bytes = pipe_.read_some(asio::buffer(piece), error);
  bytes_read_ += bytes;
  if (bytes > 0)
    told_.on_output({piece.data(), bytes});
  return error == asio::error::would_block || (!error && bytes > 0);
}

// What the program started in the background may hold the pipe open: its exit decides, not the
// pipe.
void child_run::on_exit() {
  const int code = take_exit_code(std::exchange(pid_, -1));
  drain();
  told_.on_exit(code);
}

// What the child wrote last and the loop has not read yet; bounded, for a background child may go
// on.
void child_run::drain() {
  error_code error;
  pipe_.cancel(error);
  const auto end = bytes_read_ + messages::limits::check_body_bytes_max;
  for (auto before = bytes_read_; before < end && read_some() && bytes_read_ > before;)
    before = bytes_read_;
  pipe_.close(error);
  exit_.close(error);
}

}  // namespace troupe::actors
