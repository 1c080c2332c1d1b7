// Part of each program that links troupe_allocator.
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <new>
#include <string_view>

#include <mimalloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/system/spare_blocks.hpp"

namespace troupe::actors {

namespace {

// Memory that a burst took goes back to the system with the burst. With any delay, mimalloc 2.0
// keeps it for as long as the thread is idle. The price is page faults, of which spare_blocks saves
// most.
[[maybe_unused]] const bool gives_back_at_once = [] {
#if MI_MALLOC_VERSION >= 212
  mi_option_set(mi_option_purge_delay, 0);
#else
  mi_option_set(mi_option_decommit_delay, 0);
#endif
  return true;
}();

// The allocator's operator new aborts without a message or a new-handler. This must not allocate.
void report_failed_allocation(int error, void* /*unused*/) {
  static std::atomic<bool> is_reported{false};
  if (error != ENOMEM || is_reported.exchange(true))
    return;
  rlimit limit{};
  const bool is_limited = ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  const std::string_view text = is_limited
                                    ? "==> out of memory: the address space limit is too low: "
                                      "raise it (ulimit -v, or LimitAS in a systemd unit)\n"
                                    : "==> out of memory\n";
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

[[maybe_unused]] const bool reports_failed_allocations = [] {
  mi_register_error(report_failed_allocation, nullptr);
  return true;
}();

}  // namespace

}  // namespace troupe::actors

// The other forms remain mimalloc's. All blocks are its own, so the forms can be mixed.
[[gnu::noinline]] void* operator new(std::size_t bytes) {
  if (bytes >= troupe::actors::spare_blocks::smallest) [[unlikely]] {
    if (auto* spare = troupe::actors::process_spare_blocks.take(bytes))
      return spare;
  }
  return mi_new(bytes);
}

[[gnu::noinline]] void operator delete(void* address) noexcept {
  // Large blocks start at a page, so few small ones are asked for their size.
  if (reinterpret_cast<std::uintptr_t>(address) % 4096 == 0) [[unlikely]]
    return troupe::actors::process_spare_blocks.put(address, mi_usable_size(address));
  mi_free(address);
}

void operator delete(void* address, std::size_t /*bytes*/) noexcept {
  operator delete(address);
}
