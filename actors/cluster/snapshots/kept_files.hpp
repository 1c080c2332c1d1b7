// How the files of a schedule are named, and which of them may go. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors::snapshots {

struct keeping {
  std::uint64_t count = 0;          // 0: however many
  std::chrono::nanoseconds age{0};  // 0: however old

  bool keeps_all() const { return count == 0 && age.count() == 0; }
};

// "troupe-dc1-20261221T041500Z-1234.snap"
std::string saved_name(std::string_view datacenter, std::int64_t unix_s, std::uint64_t index);
// When it was saved, in Unix time. Unset unless saved_name() gives exactly this name.
std::optional<std::int64_t> saved_at(std::string_view name, std::string_view datacenter);
// The same for each name that has a time.
std::vector<std::int64_t> saved_times(const std::vector<std::string>& names,
                                      std::string_view datacenter);

// Newest first. The newest snapshot stays, whatever its age. Names that are not this datacenter's
// snapshots, or are dated in the future, stay and do not count.
std::vector<std::string> names_to_remove(const std::vector<std::string>& names,
                                         std::string_view datacenter, const keeping& rules,
                                         std::int64_t unix_now_s);

}  // namespace troupe::actors::snapshots
