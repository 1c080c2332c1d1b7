// Points in time as Go's JSON writes and reads them: RFC 3339 text. Never reads a clock.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::messages {

// Nanoseconds since 1970. Zero stands for "no time" and is Go's zero time, 0001-01-01T00:00:00Z.
// `utc_offset` is in minutes east of UTC.
void append_go_time(std::string& out, std::int64_t unix_ns, int utc_offset = 0);

// The opposite. Fails with Go's text, `parsing time "zz" as
// "2006-01-02T15:04:05Z07:00": cannot parse "zz" as "2006"`, and for years outside 1678 to 2261,
// which do not fit.
result<std::int64_t> parse_go_time(std::string_view text, int* utc_offset = nullptr);

}  // namespace troupe::messages
