#include "storage/lmdb/address_space.hpp"

#include <algorithm>

#include <sys/mman.h>
#include <sys/resource.h>

namespace troupe::storage {

std::optional<std::uint64_t> address_space_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
    return std::nullopt;
  return limit.rlim_cur;
}

bool is_address_space_exhausted() {
  constexpr std::size_t probe_bytes = std::size_t{128} << 20;
  void* const probe = ::mmap(nullptr, probe_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (probe == MAP_FAILED)
    return true;
  ::munmap(probe, probe_bytes);
  return false;
}

std::size_t map_bytes_within(std::optional<std::uint64_t> limit, std::size_t wanted,
                             std::uint64_t file_bytes) {
  if (!limit)
    return wanted;
  constexpr std::uint64_t mebibyte = std::uint64_t{1} << 20;  // a multiple of the page size
  const auto share = std::max(*limit / 3, file_bytes + *limit / 32);
  return std::min<std::uint64_t>(wanted, (share / mebibyte + 1) * mebibyte);
}

std::size_t threads_within(std::optional<std::uint64_t> limit, std::size_t wanted) {
  if (!limit)
    return wanted;
  constexpr std::uint64_t thread_bytes = std::uint64_t{8 + 32} << 20;
  constexpr std::uint64_t share = 16;
  return std::min<std::uint64_t>(wanted, std::max<std::uint64_t>(2, *limit / share / thread_bytes));
}

std::string address_space_advice(std::uint64_t limit) {
  return std::string(address_space_phrase) + " of " + std::to_string(limit >> 20U) +
         " MiB is too low: raise it (ulimit -v, or LimitAS in a systemd unit)";
}

}  // namespace troupe::storage
