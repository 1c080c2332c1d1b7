#include "messages/config_entry/proxy_rejections.hpp"

#include <algorithm>
#include <cstddef>

#include "messages/text/ascii.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages::config_entries {

namespace {

// By the names that gateway/xds/resources/api_gateway.cpp gives. Other resources are shared.
bool concerns_listener(std::string_view resource, const ApiGatewayListener& listener) {
  if (resource.starts_with("secret ") && resource.find("-certificate/") != std::string_view::npos)
    return std::ranges::any_of(listener.tls().certificates(), [&](const EntryReference& each) {
      return resource == "secret " + each.kind() + "/" + folded(each.name());
    });
  if (resource.starts_with("listener ") || resource.starts_with("route ") ||
      resource.starts_with("extension jwt.tokens."))
    return resource.substr(resource.find_last_of(" :.") + 1) == std::to_string(listener.port());
  return true;
}

}  // namespace

std::string describe_rejections(const XdsStreamStatus& stream) {
  constexpr std::size_t line_bytes = 512;
  constexpr std::size_t output_bytes = 16384;
  std::string lines;
  for (const auto& each : stream.rejections()) {
    if (lines.size() > output_bytes)
      return lines + "further resources: see /v1/agent/connect/xds\n";
    auto line =
        each.type() + (each.name().empty() ? "" : " ") + each.name() + ": " + each.message();
    std::ranges::replace(line, '\n', ' ');
    lines += to_valid_utf8(utf8_front(line, line_bytes)) + '\n';
  }
  return lines;
}

std::string_view rejection_for(const ApiGatewayListener& listener, std::string_view lines) {
  while (!lines.empty()) {
    const auto line = lines.substr(0, lines.find('\n'));
    if (!line.empty() && concerns_listener(line.substr(0, line.find(": ")), listener))
      return line;
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
  }
  return {};
}

}  // namespace troupe::messages::config_entries
