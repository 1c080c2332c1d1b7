// Callbacks that any thread may add, remove and invoke.
#pragma once

#include <functional>
#include <memory>

namespace troupe::actors {

class change_listeners {
 public:
  // Ends when its last copy is destroyed. The callback does not run after that.
  using subscription = std::shared_ptr<void>;

  change_listeners();

  // `callback` runs under a lock, on the notifying thread: it should only post to its own thread.
  [[nodiscard]] subscription subscribe(std::function<void()> callback);
  void notify_changed() const;

 private:
  struct registry;
  std::shared_ptr<registry> registry_;
};

}  // namespace troupe::actors
