#include "gateway/http/declared_parameters.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway {

messages::result<void> check_parameters(const api_request& http, const operation& wanted) {
  if (!wanted.about.refuses_other_parameters)
    return {};
  constexpr std::string_view common[] = {"dc",         "token", "pretty",   "stale",
                                         "consistent", "ns",    "partition"};
  std::vector<std::string_view> own;
  for (auto rest = wanted.about.query; !rest.empty();) {
    const auto name = rest.substr(0, rest.find_first_of("/! "));
    if (std::ranges::count(common, name) == 0)
      own.push_back(name);
    rest.remove_prefix(std::min(rest.find(' '), rest.size() - 1) + 1);
  }
  for (const auto& each : http.query) {
    if (std::ranges::count(own, each.name) + std::ranges::count(common, each.name) == 0)
      return messages::failure{messages::errc::bad_request,
                               fmt::format("Unknown parameter {}: this request takes {}",
                                           messages::go_quote(each.name), fmt::join(own, ", "))};
  }
  return {};
}

}  // namespace troupe::gateway
