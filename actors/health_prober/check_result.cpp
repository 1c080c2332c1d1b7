#include "actors/health_prober/check_result.hpp"

#include <fmt/core.h>

#include "messages/text/utf8.hpp"

namespace troupe::actors {

std::string_view to_text(check_status status) {
  switch (status) {
    case check_status::passing:
      return "passing";
    case check_status::warning:
      return "warning";
    case check_status::critical:
      return "critical";
  }
  return "critical";
}

std::optional<check_status> parse_check_status(std::string_view text) {
  for (const auto status : {check_status::passing, check_status::warning, check_status::critical}) {
    if (text == to_text(status))
      return status;
  }
  return std::nullopt;
}

std::string cut_output(std::string output, std::size_t bytes_max) {
  const std::size_t total = output.size();
  if (total <= bytes_max)
    return output;
  output.resize(messages::utf8_front(output, bytes_max).size());
  return output + fmt::format(" ... (captured {} of {} bytes)", output.size(), total);
}

}  // namespace troupe::actors
