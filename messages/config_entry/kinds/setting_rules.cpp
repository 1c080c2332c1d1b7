#include "messages/config_entry/kinds/setting_rules.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries::settings {

namespace {

// 0 stands for the default.
std::string validate_port(std::string_view field, int port) {
  if (port >= 0 && port <= 65535)
    return {};
  return fmt::format("invalid {} {}: must be between 0 and 65535", field, port);
}

// A token of RFC 9110.
bool is_header_name(std::string_view name) {
  constexpr std::string_view punctuation = "!#$%&'*+-.^_`|~";
  return !name.empty() && std::ranges::all_of(name, [&](char c) {
    return is_alphanumeric(c) || punctuation.find(c) != std::string_view::npos;
  });
}

bool is_header_value(std::string_view value) {
  return std::ranges::none_of(
      value, [](unsigned char c) { return (c < ' ' && c != '\t') || c == '\x7f'; });
}

}  // namespace

std::string first_error(std::initializer_list<std::string> errors) {
  const auto* found = std::ranges::find_if(errors, [](const auto& one) { return !one.empty(); });
  return found == errors.end() ? std::string() : *found;
}

std::string validate_one_of(std::string_view field, const std::string& value,
                            std::initializer_list<std::string_view> choices) {
  if (value.empty() || std::ranges::find(choices, value) != choices.end())
    return {};
  return fmt::format("invalid {} {}: must be one of {}", field, go_quote(value),
                     fmt::join(choices, ", "));
}

std::string validate_protocol(std::string_view field, const std::string& protocol) {
  return validate_one_of(field, protocol, {"tcp", "http", "http2", "grpc"});
}

std::string validate_gateway_mode(const MeshGateway& gateway) {
  return validate_one_of("MeshGateway.Mode", gateway.mode(), {"none", "local", "remote"});
}

std::string validate_expose(const Expose& expose) {
  for (int i = 0; i < expose.paths_size(); ++i) {
    const auto& path = expose.paths(i);
    const auto why =
        first_error({validate_one_of("Protocol", folded(path.protocol()), {"http", "http2"}),
                     validate_port("ListenerPort", path.listener_port()),
                     validate_port("LocalPathPort", path.local_path_port())});
    if (!why.empty())
      return fmt::format("Expose.Paths[{}]: {}", i, why);
  }
  return {};
}

std::string validate_transparent_proxy(const TransparentProxy& proxy) {
  return validate_port("TransparentProxy.OutboundListenerPort", proxy.outbound_listener_port());
}

std::string validate_modifiers(std::string_view field, const HeaderModifiers& modifiers) {
  const auto bad_name = [&](const std::string& name) {
    return fmt::format("{}: {} is not a valid header name", field, go_quote(name));
  };
  for (const auto* headers : {&modifiers.add(), &modifiers.set()}) {
    for (const auto& [name, value] : *headers) {
      if (!is_header_name(name))
        return bad_name(name);
      if (!is_header_value(value))
        return fmt::format("{}: the value of {} contains a control character", field,
                           go_quote(name));
    }
  }
  const auto bad = std::ranges::find_if_not(modifiers.remove(), is_header_name);
  return bad == modifiers.remove().end() ? std::string() : bad_name(*bad);
}

}  // namespace troupe::messages::config_entries::settings
