// Ownership of the handles of C libraries. Private to this folder.
#pragma once

#include <memory>

namespace troupe::actors::http_client {

template <auto Release>
struct released_by {
  template <class Handle>
  void operator()(Handle* handle) const {
    Release(handle);
  }
};
template <class Handle, auto Release>
using owned = std::unique_ptr<Handle, released_by<Release>>;

}  // namespace troupe::actors::http_client
