// The jobs of `exec` on this node. All of it happens on one io_thread; the methods may be called on
// any other.
#pragma once

#include <memory>
#include <string>

#include "actors/agent/remote_exec/remote_job.hpp"
#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::remote_exec {

class remote_executor {
 public:
  static constexpr std::size_t jobs_max = 16;  // at a time; one more is not begun

  // The thread runs until end() has returned, and has ended before this object does.
  remote_executor(io_thread& home, std::string node);
  ~remote_executor();
  remote_executor(const remote_executor&) = delete;
  remote_executor& operator=(const remote_executor&) = delete;

  // From now on there is somebody to ask; an event that came before is lost.
  void begin(call_function call);
  // Of an event that means this node.
  void run(std::string payload);
  // Kills what runs; nothing is asked any more once it returns.
  void end();

 private:
  struct parts;
  std::shared_ptr<parts> parts_;
};

}  // namespace troupe::actors::remote_exec
