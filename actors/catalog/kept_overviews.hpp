// The services as they were counted last, for all readers of a server.
#pragma once

#include <memory>

#include "actors/runtime/latest.hpp"
#include "storage/catalog/service_overviews.hpp"

namespace troupe::actors::reads {

class kept_overviews {
 public:
  // As service_overviews::as_of().
  std::shared_ptr<const storage::service_overviews> as_of(const storage::read_transaction& txn) {
    const auto known = newest_.load();
    auto now = storage::service_overviews::as_of(txn, known);
    if (now && now != known && (!known || now->is_newer_than(*known)))
      newest_.store(now);
    return now;
  }

 private:
  latest<storage::service_overviews> newest_;
};

}  // namespace troupe::actors::reads
