#include "actors/runtime/change_listeners.hpp"

#include <list>
#include <mutex>
#include <utility>

namespace troupe::actors {

struct change_listeners::registry {
  std::mutex mutex;
  std::list<std::function<void()>> callbacks;
};

change_listeners::change_listeners() : registry_(std::make_shared<registry>()) {}

change_listeners::subscription change_listeners::subscribe(std::function<void()> callback) {
  const std::lock_guard adding(registry_->mutex);
  const auto entry = registry_->callbacks.insert(registry_->callbacks.end(), std::move(callback));
  return {&*entry, [all = registry_, entry](void*) {
            // Destroyed after the lock is released: a callback may own another subscription.
            std::list<std::function<void()>> removed;
            const std::lock_guard removing(all->mutex);
            removed.splice(removed.end(), all->callbacks, entry);
          }};
}

void change_listeners::notify_changed() const {
  const std::lock_guard lock(registry_->mutex);
  for (const auto& callback : registry_->callbacks)
    callback();
}

}  // namespace troupe::actors
