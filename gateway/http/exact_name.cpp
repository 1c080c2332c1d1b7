#include "gateway/http/exact_name.hpp"

#include <algorithm>

#include "actors/system/http_text.hpp"
#include "gateway/http/url.hpp"

namespace troupe::gateway {

namespace {

// Whether the name would select another endpoint.
bool is_shadowed_name(std::string_view method, std::string_view before, std::string_view name) {
  if (before == "/v1/peering/" && method != "POST")
    return name == "token" || name == "establish";
  return before == "/v1/agent/service/" && method == "GET" &&
         (name == "register" || name.starts_with("deregister/") ||
          name.starts_with("maintenance/") || name.starts_with("update/"));
}

}  // namespace

bool fits_in_path(std::string_view name) {
  return is_clean(std::string("/").append(name)) && !has_control_characters(name);
}

std::string exact_name_target(std::string_view before, std::string_view name,
                              std::string_view after) {
  return std::string(before)
      .append(actors::percent_encoded({&name_placeholder, 1}))
      .append(after)
      .append("?")
      .append(exact_name_parameter)
      .append("=")
      .append(actors::percent_encoded(name));
}

std::string target_for_path(std::string_view method, std::string_view path) {
  for (std::size_t at = 0; at < path.size();) {
    const auto end = std::min(path.find('/', at), path.size());
    const auto name = actors::percent_decoded(path.substr(at, end - at));
    if (!fits_in_path(name) || is_shadowed_name(method, path.substr(0, at), name))
      return exact_name_target(path.substr(0, at), name, path.substr(end));
    at = end + 1;
  }
  return std::string(path);
}

}  // namespace troupe::gateway
