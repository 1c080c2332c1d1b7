#include "actors/runtime/actor_thread.hpp"

#include <exception>
#include <string>

#include "actors/runtime/fatal.hpp"

namespace troupe::actors {

void actor_thread::start() {
  thread_ = std::thread([this] {
    try {
      run();
    } catch (const std::exception& why) {
      fatal(std::string("unexpected exception on an actor thread: ") + why.what());
    }
  });
}

void actor_thread::stop() {
  is_stopping_ = true;
  bell_.ring();
  if (thread_.joinable())
    thread_.join();
}

void actor_thread::schedule(caf::resumable* actor) {
  if (queue_.push(actor))
    bell_.ring();
}

void actor_thread::run() {
  while (!is_stopping_) {
    if (!queue_.resume_all())
      bell_.wait();
  }
}

}  // namespace troupe::actors
