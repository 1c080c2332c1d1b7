// What an entry of the timeline says: its kind, its place among the others, and the line that
// people read, in the log as on a terminal.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "messages/catalog/timeline.pb.h"

namespace troupe::messages {

// What `was` and `now` may hold; empty before it was there.
namespace timeline_kinds {

inline constexpr std::string_view check = "check";    // passing, warning, critical, removed
inline constexpr std::string_view member = "member";  // alive, failed, left
inline constexpr std::string_view leader = "leader";  // names of nodes
inline constexpr std::string_view server = "server";  // voter, non-voter, removed, diverged
inline constexpr std::string_view maintenance = "maintenance";  // on, off
inline constexpr std::string_view session = "session";          // ended
// pending, establishing, active, failing, deleting, terminated, removed
inline constexpr std::string_view peering = "peering";
inline constexpr std::string_view tag = "tag";  // one that a check owns: set, unset, removed
// Of tracked keys: one of kv_change_kinds; tracked, untracked, purged, accepted, reverted. `name`
// is a key or a folder.
inline constexpr std::string_view kv = "kv";

inline constexpr std::array all = {check,   member,  leader, server, maintenance,
                                   session, peering, tag,    kv};

}  // namespace timeline_kinds

// Entries are in order of their places, the same on every server.
struct timeline_place {
  std::uint64_t index = 0;
  std::uint32_t number = 0;

  auto operator<=>(const timeline_place&) const = default;
};
timeline_place place_of(const TimelineEntry& entry);
// "1234.1"
std::string to_text(timeline_place place);
std::optional<timeline_place> parse_timeline_place(std::string_view text);

// "check disk of db on n3: passing -> critical"
std::string what_happened(const TimelineEntry& entry);

// Texts of services and checks may hold whatever they like: on one line, and nothing that a
// terminal obeys.
std::string in_one_line(std::string_view text);

}  // namespace troupe::messages
