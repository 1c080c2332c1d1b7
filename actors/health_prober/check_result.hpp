// What one run of a check says: a status and a text for people. Shared by the core, the probes and
// the prober.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::actors {

enum class check_status : std::uint8_t { passing, warning, critical };

// "passing", "warning", "critical".
std::string_view to_text(check_status status);

// None unless it is one of the three words.
std::optional<check_status> parse_check_status(std::string_view text);

struct check_result {
  check_status status = check_status::critical;
  std::string output;
  bool not_run = false;  // this agent did not reach for the target

  // Of a watch's handler that failed. Unlike the output, it quotes no URL, body or printed text.
  std::string cause = {};
  bool cannot_start = false;
  bool lacks_program = false;  // a shell found no program, or could not run it

  // As a check shows it.
  bool operator==(const check_result& other) const {
    return status == other.status && output == other.output && not_run == other.not_run;
  }
};

inline check_result passing(std::string output) {
  return {check_status::passing, std::move(output)};
}
inline check_result critical(std::string output) {
  return {check_status::critical, std::move(output)};
}

// As much of the front as `bytes_max` lets in, without half a character at its end, and if there
// was more a tail that says how many bytes of how many. For text that a client reported; probes
// keep the end of what they read (see bounded_output).
std::string cut_output(std::string output, std::size_t bytes_max);

}  // namespace troupe::actors
