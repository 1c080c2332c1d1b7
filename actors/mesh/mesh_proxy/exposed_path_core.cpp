#include "actors/mesh/mesh_proxy/exposed_path_core.hpp"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "actors/mesh/mesh_proxy/config_reader.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t exposed_head_bytes_max = 16'384;

// Removes and returns what precedes the separator.
std::string_view cut_at(std::string_view& text, std::string_view separator) {
  const auto first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), first.size() + separator.size()));
  return first;
}

bool is_http_name(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return messages::is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
  });
}

// A lenient server could take one for the end of a line, and what follows for another request.
bool has_control_byte(std::string_view line) {
  return std::ranges::any_of(line, [](unsigned char c) { return c < ' '; });
}

}  // namespace

bool exposed_path::admits(const std::string& client_host) const {
  return !only_from || client_host.starts_with("127.") || client_host == "::1" ||
         messages::ip_address_bytes(client_host) == messages::ip_address_bytes(*only_from);
}

std::vector<exposed_path> read_exposed_paths(const messages::ProxyConfig& config,
                                             const inbound_settings& inbound,
                                             std::vector<std::string>& warnings) {
  const auto is_port = [](int port) { return port > 0 && port <= port_max; };
  const auto own =
      inbound.binds.empty() ? socket_address{config.service().address()} : inbound.binds.front();
  std::set<int> ports{own.port};
  std::vector<exposed_path> all;
  for (const auto& given : config.service().proxy().expose().paths()) {
    std::string why;
    if (!given.protocol().empty() && messages::folded(given.protocol()) != "http")
      why = "HTTP/2 and gRPC need Envoy";
    else if (!given.path().starts_with('/'))
      why = "its Path must start with /";
    else if (!is_port(given.local_path_port()) && inbound.local_service.path.empty())
      why = "it has no valid LocalPathPort";
    else if (!is_port(given.listener_port()) || !ports.insert(given.listener_port()).second)
      why = "its ListenerPort is invalid or already in use";
    if (!why.empty()) {
      warnings.push_back(
          fmt::format("the path {} is not exposed: {}", messages::go_quote(given.path()), why));
      continue;
    }
    auto& made = all.emplace_back();
    made.bind = {own.host, static_cast<std::uint16_t>(given.listener_port())};
    made.local = inbound.local_service;
    if (is_port(given.local_path_port()))
      made.local = {made.local.host.empty() ? "127.0.0.1" : made.local.host,
                    static_cast<std::uint16_t>(given.local_path_port())};
    made.path = given.path().substr(0, given.path().find('?'));
    if (given.parsed_from_check())
      made.only_from = config.agent_address();
  }
  return all;
}

exposed_request read_exposed_request(std::string_view input, std::string_view path) {
  constexpr std::string_view bad_request = "400 Bad Request";
  const auto end = input.substr(0, exposed_head_bytes_max).find("\r\n\r\n");
  if (end == std::string_view::npos)
    return {.status =
                input.size() < exposed_head_bytes_max ? "" : "431 Request Header Fields Too Large"};
  auto head = input.substr(0, end);
  const auto request_line = cut_at(head, "\r\n");
  auto version = request_line;
  const auto method = cut_at(version, " ");
  auto target = cut_at(version, " ");
  if (has_control_byte(request_line) || !is_http_name(method) ||
      (version != "HTTP/1.1" && version != "HTTP/1.0"))
    return {.status = bad_request};
  if (cut_at(target, "?") != path)
    return {.status = "404 Not Found"};
  auto forwarded = std::string(request_line) + "\r\n";
  while (!head.empty()) {
    const auto line = cut_at(head, "\r\n");
    auto value = line;
    const auto name = messages::folded(cut_at(value, ":"));
    if (has_control_byte(line) || !is_http_name(name) || name.size() == line.size())
      return {.status = bad_request};
    if (name == "transfer-encoding" ||
        (name == "content-length" && value.find_first_not_of(" 0") != std::string_view::npos))
      return {.status = "501 A Request Body Needs Envoy"};
    if (name != "connection" && name != "upgrade")
      forwarded.append(line).append("\r\n");
  }
  return {.forwarded = forwarded + "Connection: close\r\n\r\n"};
}

}  // namespace troupe::actors::mesh_proxy
