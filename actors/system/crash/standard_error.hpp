// Standard error for a process that is about to end, and must do so even if nobody reads it.
#pragma once

#include <string_view>

namespace troupe::actors::crash {

// Drops what the reader has not taken within a second. Async-signal-safe.
void write_standard_error(std::string_view text);

// Sends stdio's stderr through the above. ensure() and the standard library's assertions print
// there before they abort.
void intercept_stderr();
// The last line that the calling thread printed there. Async-signal-safe.
std::string_view last_stderr_line();

}  // namespace troupe::actors::crash
