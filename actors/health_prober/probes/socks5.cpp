#include "actors/health_prober/probes/socks5.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <fmt/core.h>

#include "actors/system/go_words.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constexpr char version = 5;
constexpr char no_authentication = 0;
constexpr char by_password = 2;
constexpr char no_acceptable_method = '\xff';
constexpr char password_version = 1;
constexpr char ipv4_type = 1;
constexpr char name_type = 3;
constexpr char ipv6_type = 4;
constexpr std::size_t text_bytes_max = 255;

std::string with_length(std::string_view text) {
  return static_cast<char>(text.size()) + std::string(text);
}

std::string connect_message(const host_and_port& target) {
  constexpr char connect = 1;
  std::string message{version, connect, 0};
  error_code is_name;
  const auto address = asio::ip::make_address(target.host, is_name);
  if (is_name) {
    message += name_type + with_length(target.host);
  } else if (address.is_v4()) {
    const auto bytes = address.to_v4().to_bytes();
    message += ipv4_type + std::string(bytes.begin(), bytes.end());
  } else {
    const auto bytes = address.to_v6().to_bytes();
    message += ipv6_type + std::string(bytes.begin(), bytes.end());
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
  error_code error;
  if (!message.empty())
    error = co_await proxy->write(message);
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

std::string with_number(std::string_view text, char byte) {
  return fmt::format("{} {}", text, static_cast<std::uint8_t>(byte));
}

asio::awaitable<std::string> send_password(std::shared_ptr<byte_stream> proxy,
                                           std::string user_info) {
  const auto user = user_info.substr(0, user_info.find(':'));
  const auto password = user_info.erase(0, user.size() + 1);
  if (user.empty() || user.size() > text_bytes_max || password.size() > text_bytes_max)
    co_return "invalid username/password";
  auto message = password_version + with_length(user) + with_length(password);
  const auto got = co_await ask_socks(proxy, std::move(message), 2);
  if (!got.error.empty())
    co_return got.error;
  if (got.bytes[0] != password_version)
    co_return "invalid username/password version";
  co_return got.bytes[1] == 0 ? "" : "username/password authentication failed";
}

asio::awaitable<std::string> negotiate_method(std::shared_ptr<byte_stream> proxy,
                                              std::string user_info) {
  std::string hello{version, 1, no_authentication};
  if (!user_info.empty())
    hello = {version, 2, no_authentication, by_password};
  const auto got = co_await ask_socks(proxy, std::move(hello), 2);
  if (!got.error.empty())
    co_return got.error;
  if (got.bytes[0] != version)
    co_return with_number("unexpected protocol version", got.bytes[0]);
  const char method = got.bytes[1];
  if (method == no_acceptable_method)
    co_return "no acceptable authentication methods";
  // Without credentials, Go's client continues whichever method the proxy selects.
  if (method == no_authentication || user_info.empty())
    co_return "";
  if (method != by_password)
    co_return with_number("unsupported authentication method", method);
  co_return co_await send_password(proxy, std::move(user_info));
}

// The address and port that the proxy connects from.
asio::awaitable<std::string> skip_bound_address(std::shared_ptr<byte_stream> proxy, char type) {
  std::size_t size = type == ipv4_type ? 4 : 16;
  if (type == name_type) {
    const auto length = co_await ask_socks(proxy, "", 1);
    if (!length.error.empty())
      co_return length.error;
    size = static_cast<std::uint8_t>(length.bytes[0]);
  } else if (type != ipv4_type && type != ipv6_type) {
    co_return with_number("unknown address type", type);
  }
  const auto got = co_await ask_socks(proxy, "", size + 2);
  co_return got.error;
}

}  // namespace

asio::awaitable<std::string> greet_socks5(std::shared_ptr<byte_stream> proxy, std::string user_info,
                                          host_and_port target) {
  if (target.host.size() > text_bytes_max)
    co_return "FQDN too long";
  auto error = co_await negotiate_method(proxy, std::move(user_info));
  if (!error.empty())
    co_return error;
  const auto got = co_await ask_socks(proxy, connect_message(target), 4);
  if (!got.error.empty())
    co_return got.error;
  if (got.bytes[0] != version)
    co_return with_number("unexpected protocol version", got.bytes[0]);
  if (got.bytes[1] != 0)
    co_return "unknown error " + refusal(got.bytes[1]);
  if (got.bytes[2] != 0)
    co_return "non-zero reserved field";
  co_return co_await skip_bound_address(proxy, got.bytes[3]);
}

}  // namespace troupe::actors
