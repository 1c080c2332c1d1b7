#include "actors/rpc/query_ticket.hpp"

#include <atomic>

#include "actors/runtime/outside.hpp"

namespace troupe::actors {

std::uint64_t new_query_ticket() {
  static std::atomic<std::uint64_t> next = random_seed();
  return next.fetch_add(1, std::memory_order_relaxed) | std::uint64_t{1} << 63U;
}

}  // namespace troupe::actors
