#include "messages/lookup/sources.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/lookup.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages {

void add_sources(std::string_view text, std::string_view suffix, source_list& to) {
  while (!text.empty() && to.size() <= limits::lookup_sources_max) {
    const auto name = text.substr(0, text.find_first_of(", "));
    text.remove_prefix(std::min(text.size(), name.size() + 1));
    if (!name.empty())
      to.Add()->append(name).append(suffix);
  }
}

result<void> validate_sources(const source_list& sources) {
  constexpr std::size_t name_bytes_max = 255;
  if (sources.empty())
    return failure{errc::bad_request, "the list names no datacenter or peer"};
  if (sources.size() > limits::lookup_sources_max) {
    limit_reached<"lookup_sources_max">();
    return failure{errc::bad_request,
                   fmt::format("a lookup can name at most {} datacenters and peers",
                               limits::lookup_sources_max)};
  }
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; };
  for (const std::string_view source : sources) {
    const auto name = peer_of_source(source).empty() ? source : peer_of_source(source);
    if (name != "*" &&
        (name.empty() || name.size() > name_bytes_max || !std::ranges::all_of(name, is_allowed)))
      return failure{errc::bad_request, go_quote(source.substr(0, name_bytes_max)) +
                                            " is not a datacenter, PEER.peer, * or *.peer"};
  }
  return {};
}

std::string sources_text(const source_list& sources) {
  return fmt::format("{}", fmt::join(sources, ","));
}

}  // namespace troupe::messages
