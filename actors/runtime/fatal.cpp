#include "actors/runtime/fatal.hpp"

#include <cstdio>
#include <string>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "storage/lmdb/address_space.hpp"

namespace troupe::actors {

void fatal(std::string_view why) {
  // The system reports a thread that cannot get its stack as "Resource temporarily unavailable".
  std::string with_cause;
  if (const auto limit = storage::address_space_limit();
      limit && why.find(storage::address_space_phrase) == std::string_view::npos &&
      storage::is_address_space_exhausted()) {
    with_cause = std::string(why) + "; " + storage::address_space_advice(*limit);
    why = with_cause;
  }
  spdlog::critical("agent: exiting on a fatal error: {}", why);
  std::fprintf(stderr, "==> %.*s\n", static_cast<int>(why.size()), why.data());
  std::fflush(stderr);
  _exit(1);
}

}  // namespace troupe::actors
