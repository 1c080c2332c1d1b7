// The agent confines an exception to its connection. Here it is a finding, so this replaces the
// library's definition.
#include <cstdio>
#include <cstdlib>

#include "actors/runtime/isolation.hpp"

namespace troupe::actors {

void report_exception(fault_area /*area*/, std::string_view /*activity*/,
                      const std::exception& thrown) {
  std::fprintf(stderr, "exception: %s\n", thrown.what());
  std::abort();
}

}  // namespace troupe::actors
