#include "messages/mesh/client_address.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::messages {

namespace {

// Nomad and HCL templates put numbers and booleans in quotes.
std::string setting_as_text(const google::protobuf::Value& value) {
  if (value.has_number_value())
    return fmt::format("{}", value.number_value());
  return value.has_bool_value() ? fmt::format("{}", value.bool_value()) : value.string_value();
}

// Empty: it resembles none. Other keys may belong to other programs.
std::string_view resembled_address_key(const std::string& key) {
  constexpr std::size_t extra_bytes_max = 8;
  const auto lower = folded(key);
  if (!lower.starts_with("envoy"))
    return {};
  for (const std::string_view known : {trusted_hops_key, proxy_protocol_key}) {
    // By their ends: the common prefix would make all gateway keys look alike.
    const auto end = known.substr(std::string_view("envoy_gateway_").size());
    if (lower.size() >= end.size() && lower.size() <= known.size() + extra_bytes_max &&
        !nearest_word(lower.substr(lower.size() - end.size()), {end}).empty())
      return known;
  }
  return {};
}

}  // namespace

client_address_settings read_client_address(const google::protobuf::Struct& config) {
  client_address_settings out;
  for (const auto& [key, value] : config.fields()) {
    const auto meant = resembled_address_key(key);
    if (meant.empty() || value.has_null_value())
      continue;
    const auto text = setting_as_text(value);
    const auto named = "Config key " + go_quote(key);
    if (key != meant) {
      out.errors.insert(named + " is unknown; did you mean " + go_quote(meant) + "?");
    } else if (key == trusted_hops_key) {
      if (!text.empty() && text.size() <= 2 && std::ranges::all_of(text, is_digit))
        out.trusted_hops = static_cast<std::uint32_t>(std::stoi(text));
      else
        out.errors.insert(named + " must be a whole number from 0 to 99");
    } else if (text == "true" || text == "false") {
      out.proxy_protocol = text == "true";
    } else {
      out.errors.insert(named + " must be true or false");
    }
  }
  if (!out.errors.empty() || (out.proxy_protocol && !out.trusted_hops))
    out.trusted_hops = 0;
  return out;
}

}  // namespace troupe::messages
