// The watches of the agent's configuration at work. All of it happens on one io_thread; the methods
// may be called on any other. Each watch is a core with a request or a handler under way, or a
// timer.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/agent/watches/watch_core.hpp"
#include "actors/runtime/node_context.hpp"

namespace troupe::actors::watches {

// Asks the API of this agent. `done` is called on the io_thread, once, unless the handle that is
// returned ends before: that takes the request back.
using ask_function = std::function<std::shared_ptr<void>(
    const std::string& target, const std::string& token, std::function<void(watch_answer)> done)>;

class watches {
 public:
  // The context's thread runs until end() has returned, and has ended before this object does.
  explicit watches(const node_context& node);
  ~watches();
  watches(const watches&) = delete;
  watches& operator=(const watches&) = delete;

  // From now on there is somebody to ask.
  void begin(ask_function ask);
  // These are the watches now. One that was there before goes on.
  void replace(std::vector<watch_plan> plans);
  // Takes back what is under way, and waits for that.
  void end();

 private:
  class watch;
  struct parts;
  std::shared_ptr<parts> parts_;
};

}  // namespace troupe::actors::watches
