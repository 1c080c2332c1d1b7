// A program from its start until it has been waited for: its output as it comes, then its exit
// code. Needs no SIGCHLD handler: it waits on a pidfd.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "actors/system/child_process.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class child_run : public std::enable_shared_from_this<child_run> {
 public:
  // Called in the io_context, which keeps the run until the program has ended: whoever wants to
  // kill it holds a weak pointer.
  struct listener {
    std::function<void(std::string_view)> on_output;  // also of standard error
    std::function<void(int exit_code)> on_exit;       // last, once; -1: a signal ended it
  };
  // Fails as start_child() does.
  static messages::result<std::weak_ptr<child_run>> start(boost::asio::io_context& io,
                                                          const std::vector<std::string>& arguments,
                                                          const child_input& input, listener told);

  child_run(boost::asio::io_context& io, const child_process& child, listener told);
  ~child_run();
  child_run(const child_run&) = delete;
  child_run& operator=(const child_run&) = delete;

  // With all of its process group; on_exit follows.
  void kill() const;

 private:
  void wait();
  void read();
  bool read_some();
  void on_exit();
  void drain();

  listener told_;
  boost::asio::posix::stream_descriptor exit_;
  boost::asio::posix::stream_descriptor pipe_;
  std::uint64_t bytes_read_ = 0;
  pid_t pid_;  // -1: waited for
};

}  // namespace troupe::actors
