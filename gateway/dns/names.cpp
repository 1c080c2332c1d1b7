#include "gateway/dns/names.hpp"

#include <algorithm>
#include <cstring>

#include "gateway/dns/wire.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::gateway::dns {

std::optional<std::string> wire_labels(std::string_view dotted) {
  std::string wire;
  while (!dotted.empty()) {
    const auto dot = dotted.find('.');
    const auto label = dotted.substr(0, dot);
    if (label.empty() || label.size() > label_bytes_max)
      return std::nullopt;
    wire += static_cast<char>(label.size());
    wire += label;
    if (dot == std::string_view::npos)
      return wire;
    dotted.remove_prefix(dot + 1);
    if (dotted.empty())
      return std::nullopt;
  }
  return wire;
}

std::optional<std::string> whole_wire_name(std::string_view dotted) {
  if (dotted.ends_with('.'))
    dotted.remove_suffix(1);
  auto wire = wire_labels(dotted);
  if (!wire || wire->empty() || wire->size() + 1 > name_bytes_max)
    return std::nullopt;
  *wire += '\0';
  return wire;
}

std::vector<std::string_view> labels_of(std::string_view wire) {
  std::vector<std::string_view> labels;
  while (wire.front() != '\0') {
    labels.push_back(wire.substr(1, static_cast<std::uint8_t>(wire.front())));
    wire.remove_prefix(1 + labels.back().size());
  }
  return labels;
}

std::optional<named_address> parse_address(std::string_view text) {
  const auto bytes = messages::ip_address_bytes(text);
  if (bytes.empty())
    return std::nullopt;
  named_address address{.length = static_cast<std::uint8_t>(bytes.size())};
  std::ranges::copy(bytes, address.bytes.begin());
  return address;
}

std::string address_text(const named_address& address) {
  return messages::ip_text({reinterpret_cast<const char*>(address.bytes.data()), address.length});
}

std::string address_digits(const named_address& address) {
  static constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (std::size_t i = 0; i < address.length; ++i) {
    text += digits[address.bytes[i] >> 4];
    text += digits[address.bytes[i] & 0x0fU];
  }
  return text;
}

}  // namespace troupe::gateway::dns
