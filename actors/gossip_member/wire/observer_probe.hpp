// The probes of exclude_unresponsive_nodes. They are user messages of a type that Serf does not
// have, and go only to members that advertise them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "actors/gossip_member/wire/big_endian.hpp"

namespace troupe::actors::gossip::wire {

// The response is the request with another type.
struct observer_probe {
  // opt_out: the subject is about to stop, or has the setting off.
  // alert: from one observer to the others, which then probe the subject. It has no response.
  // stop_notice: from the subject, so that its observers probe it at once and get the opt_out.
  enum class kind : std::uint8_t { request = 0xc0, response, opt_out, alert, stop_notice };

  kind type = kind::request;
  std::uint64_t subject = 0;
  std::uint32_t sent_ms = 0;  // by the observer's clock; it wraps

  bool operator==(const observer_probe&) const = default;
};

inline constexpr std::size_t observer_probe_bytes = 13;

inline std::string encode_observer_probe(const observer_probe& probe) {
  std::string bytes(1, static_cast<char>(probe.type));
  append_big_endian(bytes, probe.subject);
  append_big_endian(bytes, probe.sent_ms);
  return bytes;
}

inline std::optional<observer_probe> decode_observer_probe(std::string_view bytes) {
  if (bytes.size() < observer_probe_bytes)
    return std::nullopt;
  const auto type = static_cast<observer_probe::kind>(bytes.front());
  if (type < observer_probe::kind::request || type > observer_probe::kind::stop_notice)
    return std::nullopt;
  return observer_probe{type, read_big_endian(bytes.substr(1, 8)),
                        static_cast<std::uint32_t>(read_big_endian(bytes.substr(9, 4)))};
}

}  // namespace troupe::actors::gossip::wire
