#include "actors/rpc/results/cache_budget.hpp"

#include <algorithm>

namespace troupe::actors {

cache_account::cache_account(cache_kind kind, cache_budget& budget)
    : budget_(budget), kind_(static_cast<std::size_t>(kind)) {
  ++budget_.kinds_[kind_].accounts;
}

cache_account::~cache_account() {
  set(0);
  --budget_.kinds_[kind_].accounts;
}

void cache_account::add(std::size_t bytes) {
  budget_.kinds_[kind_].bytes += bytes;
  bytes_ += bytes;
}

void cache_account::remove(std::size_t bytes) {
  bytes_ -= bytes;
  budget_.kinds_[kind_].bytes -= bytes;
}

void cache_account::set(std::size_t bytes) {
  budget_.kinds_[kind_].bytes += bytes - bytes_.exchange(bytes);
}

std::size_t cache_account::bytes_max() const {
  const auto limit = budget_.limit();
  const auto reserve = [limit](std::size_t kind) {
    return limit / (static_cast<cache_kind>(kind) == cache_kind::lists ? 4 : 8);
  };
  std::size_t taken = 0;
  for (std::size_t kind = 0; kind < budget_.kinds_.size(); ++kind) {
    const std::size_t used = budget_.kinds_[kind].bytes;
    taken += kind == kind_ ? used - std::min(used, bytes()) : std::max(used, reserve(kind));
  }
  return std::max(limit - std::min(limit, taken), reserve(kind_) / budget_.kinds_[kind_].accounts);
}

}  // namespace troupe::actors
