// On a fatal signal or std::terminate(), prints and saves a report, then ends the process by that
// signal. A report has code addresses and names, and no register or memory contents.
#pragma once

#include <string_view>

#include "actors/system/crash/stack.hpp"
#include "messages/result.hpp"

namespace troupe::actors::crash {

// Also disables core dumps, unless TROUPE_CORE_DUMPS is true. `process` is a literal: "agent".
messages::result<void> report_crashes(std::string_view process);

// Records the caller's stack for the report, since a catch block has lost it.
void record_throw();
// The calling thread's last one. Empty where throws are not intercepted, as under a sanitizer.
const stack& recorded_throw();

}  // namespace troupe::actors::crash
