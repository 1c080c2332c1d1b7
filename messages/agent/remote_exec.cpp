#include "messages/agent/remote_exec.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>

namespace troupe::messages::remote_exec {

std::string folder_of(const std::string& prefix, const std::string& session) {
  return (std::filesystem::path(prefix) / session / "").lexically_normal().string();
}

std::string output_key(std::uint32_t number) {
  constexpr std::size_t width = 5;
  std::array<char, 8> digits{};
  char* const begin = digits.data();
  const std::string text(begin, std::to_chars(begin, begin + digits.size(), number, 16).ptr);
  return "out/" + std::string(width - std::min(width, text.size()), '0') + text;
}

// A node's name may hold slashes, so the end of the key decides.
std::optional<told_key> parse_told_key(std::string_view key) {
  const auto last = key.rfind('/');
  if (last == std::string_view::npos)
    return std::nullopt;
  const auto name = key.substr(last + 1);
  if (name == ack_name)
    return told_key{told_key::kind::acknowledged, key.substr(0, last)};
  if (name == exit_name)
    return told_key{told_key::kind::ended, key.substr(0, last)};
  constexpr std::string_view output = "/out";
  if (key.substr(0, last).ends_with(output))
    return told_key{told_key::kind::output, key.substr(0, last - output.size())};
  return std::nullopt;
}

}  // namespace troupe::messages::remote_exec
