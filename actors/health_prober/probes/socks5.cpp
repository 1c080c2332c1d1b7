#include "actors/health_prober/probes/socks5.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <fmt/core.h>

#include "actors/runtime/go_words.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr char version = 5;
constexpr char no_authentication = 0;
constexpr char by_password = 2;
constexpr std::size_t text_bytes_max = 255;

std::string with_length(std::string_view text) {
  return static_cast<char>(text.size()) + std::string(text);
}

std::string password_message(const std::string& user_info) {
  const auto colon = user_info.find(':');
  return "\x01" + with_length(user_info.substr(0, colon)) +
         with_length(user_info.substr(colon + 1));
}

std::string connect_message(const host_and_port& target) {
  constexpr char connect = 1;
  std::string message{version, connect, 0};
  error_code is_name;
  const auto address = asio::ip::make_address(target.host, is_name);
  if (is_name) {
    message += '\x03' + with_length(target.host);
  } else if (address.is_v4()) {
    const auto bytes = address.to_v4().to_bytes();
    message += '\x01' + std::string(bytes.begin(), bytes.end());
  } else {
    const auto bytes = address.to_v6().to_bytes();
    message += '\x04' + std::string(bytes.begin(), bytes.end());
  }
  const auto port = port_number(target.port);
  message += static_cast<char>(port >> 8);
  return message += static_cast<char>(port & 0xFF);
}

std::string refusal(char code) {
  constexpr std::array<std::string_view, 9> words{"succeeded",
                                                  "general SOCKS server failure",
                                                  "connection not allowed by ruleset",
                                                  "network unreachable",
                                                  "host unreachable",
                                                  "connection refused",
                                                  "TTL expired",
                                                  "command not supported",
                                                  "address type not supported"};
  const auto number = static_cast<std::uint8_t>(code);
  return number < words.size() ? std::string(words[number])
                               : fmt::format("unknown code: {}", number);
}

// Sends the message and reads so many bytes; fewer: see `error`.
struct reply {
  std::string bytes;
  std::string error;
};
asio::awaitable<reply> ask_socks(std::shared_ptr<byte_stream> proxy, std::string message,
                                 std::size_t size) {
  reply got;
  auto error = co_await proxy->write(message);
  while (!error && got.bytes.size() < size) {
    std::array<char, text_bytes_max + 2> piece{};
    const auto into = std::span(piece).first(std::min(piece.size(), size - got.bytes.size()));
    const auto read = co_await proxy->read_some(into);
    got.bytes.append(piece.data(), read.bytes);
    error = read.error;
  }
  if (got.bytes.size() < size)
    got.error = go_words(error);
  co_return got;
}

}  // namespace

asio::awaitable<std::string> greet_socks5(std::shared_ptr<byte_stream> proxy, std::string user_info,
                                          host_and_port target) {
  const auto colon = user_info.find(':');
  if (target.host.size() > text_bytes_max || user_info.size() > text_bytes_max)
    co_return "FQDN or password too long";
  std::string hello{version, 1, no_authentication};
  if (!user_info.empty())
    hello = {version, 2, no_authentication, by_password};
  auto got = co_await ask_socks(proxy, std::move(hello), 2);
  if (!got.error.empty())
    co_return got.error;
  if (got.bytes[1] == by_password && colon != std::string::npos) {
    got = co_await ask_socks(proxy, password_message(user_info), 2);
    if (!got.error.empty() || got.bytes[1] != 0)
      co_return got.error.empty() ? "username/password authentication failed" : got.error;
  } else if (got.bytes[1] != no_authentication) {
    co_return "no acceptable authentication methods";
  }
  got = co_await ask_socks(proxy, connect_message(target), 5);
  if (!got.error.empty())
    co_return got.error;
  if (got.bytes[1] != 0)
    co_return "unknown error " + refusal(got.bytes[1]);
  // What is left of the address that the proxy connects from, and its port.
  const char kind = got.bytes[3];
  const std::size_t address = kind == 1 ? 4
                              : kind == 4
                                  ? 16
                                  : std::size_t{1} + static_cast<std::uint8_t>(got.bytes[4]);
  got = co_await ask_socks(proxy, "", address + 2 - 1);
  co_return got.error;
}

}  // namespace troupe::actors
