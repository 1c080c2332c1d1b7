#include "actors/health_prober/probes/http_call.hpp"

#include <algorithm>

#include "actors/system/http_text.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

std::string_view http_response::header(std::string_view name) const {
  const auto found = std::find_if(headers.begin(), headers.end(),
                                  [&](const auto& each) { return each.first == name; });
  return found == headers.end() ? std::string_view{} : std::string_view(found->second);
}

bool http_response::add_header(std::string_view name, std::string_view value) {
  constexpr std::size_t entry_bytes = 32;  // as HPACK counts them
  header_bytes_ += name.size() + value.size() + entry_bytes;
  if (header_bytes_ > messages::limits::check_response_header_bytes)
    return false;
  headers.emplace_back(folded(name), value);
  return true;
}

}  // namespace troupe::actors
