// What an agent tells its operator. Files that log need not know the library that writes it: its
// templates cost each of them seconds to compile.
#pragma once

#include <cstdint>

#include <fmt/core.h>

namespace troupe::actors {

enum class log_level : std::uint8_t { trace, debug, info, warn, error, off };

namespace log {

void write(log_level level, fmt::string_view text, fmt::format_args values);

template <class... Values>
void debug(fmt::format_string<Values...> text, Values&&... values) {
  write(log_level::debug, text, fmt::make_format_args(values...));
}

template <class... Values>
void info(fmt::format_string<Values...> text, Values&&... values) {
  write(log_level::info, text, fmt::make_format_args(values...));
}

template <class... Values>
void warn(fmt::format_string<Values...> text, Values&&... values) {
  write(log_level::warn, text, fmt::make_format_args(values...));
}

template <class... Values>
void error(fmt::format_string<Values...> text, Values&&... values) {
  write(log_level::error, text, fmt::make_format_args(values...));
}

}  // namespace log
}  // namespace troupe::actors
