#include "gateway/xds/bootstrap/bootstrap_template.hpp"

#include <fmt/format.h>

#include "messages/go_compat/go_template.hpp"

namespace troupe::gateway::xds {

namespace {

namespace go = messages::go_template;

// Every variable is a string, so a comparison with a number or boolean is refused.
messages::result<go::value> call_bootstrap_function(std::string_view name,
                                                    const go::arguments& with) {
  if (name == "not" && with.size() == 1)
    return go::value(!go::is_true(with[0]));
  if ((name == "eq" || name == "ne") && with.size() == 2) {
    const auto* left = std::get_if<std::string>(&with[0]);
    const auto* right = std::get_if<std::string>(&with[1]);
    if (left != nullptr && right != nullptr)
      return go::value((*left == *right) == (name == "eq"));
  }
  return messages::failure{
      messages::errc::bad_request,
      fmt::format("cannot call {}: only `not`, and `eq` and `ne` of two strings, are supported",
                  name)};
}

}  // namespace

messages::result<std::string> expand_bootstrap_template(std::string_view text,
                                                        const template_values& values) {
  const auto field = [&](std::string_view path) -> messages::result<go::value> {
    constexpr std::string_view embedded = "GRPC.";  // in Consul's struct, so both spellings work
    const auto found = values.find(path.substr(path.starts_with(embedded) ? embedded.size() : 0));
    if (found == values.end())
      return messages::failure{messages::errc::bad_request, fmt::format("unknown field .{}", path)};
    return go::value(found->second);
  };
  return go::expand(text, {.field = field, .call = call_bootstrap_function});
}

}  // namespace troupe::gateway::xds
