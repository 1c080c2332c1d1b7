#include "actors/cluster/snapshots/kept_files.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <utility>

namespace troupe::actors::snapshots {

namespace {

constexpr std::string_view ending = ".snap";
constexpr const char* time_form = "%Y%m%dT%H%M%SZ";
constexpr std::size_t time_size = 16;

std::string start_of(std::string_view datacenter) {
  return "troupe-" + std::string(datacenter) + "-";
}

}  // namespace

std::string saved_name(std::string_view datacenter, std::int64_t unix_s, std::uint64_t index) {
  const std::time_t seconds = unix_s;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  std::array<char, time_size + 1> text{};
  std::strftime(text.data(), text.size(), time_form, &parts);
  return start_of(datacenter) + text.data() + "-" + std::to_string(index) + std::string(ending);
}

std::optional<std::int64_t> saved_at(std::string_view name, std::string_view datacenter) {
  const auto start = start_of(datacenter);
  if (!name.starts_with(start) || !name.ends_with(ending) ||
      name.size() < start.size() + time_size + ending.size())
    return std::nullopt;
  const std::string text(name.substr(start.size(), time_size));
  std::tm parts{};
  const char* end = ::strptime(text.c_str(), time_form, &parts);
  if (end != text.c_str() + text.size())
    return std::nullopt;
  const std::int64_t at = ::timegm(&parts);
  std::uint64_t index = 0;
  std::from_chars(name.data() + start.size() + time_size + 1, name.data() + name.size(), index);
  // The round trip rejects suffixes, leading zeros and impossible dates.
  return saved_name(datacenter, at, index) == name ? std::optional(at) : std::nullopt;
}

std::vector<std::int64_t> saved_times(const std::vector<std::string>& names,
                                      std::string_view datacenter) {
  std::vector<std::int64_t> times;
  for (const auto& name : names) {
    if (const auto at = saved_at(name, datacenter))
      times.push_back(*at);
  }
  return times;
}

std::vector<std::string> names_to_remove(const std::vector<std::string>& names,
                                         std::string_view datacenter, const keeping& rules,
                                         std::int64_t unix_now_s) {
  std::vector<std::pair<std::int64_t, std::string>> saved;
  for (const auto& name : names) {
    if (const auto at = saved_at(name, datacenter); at && *at <= unix_now_s)
      saved.emplace_back(*at, name);
  }
  std::sort(saved.rbegin(), saved.rend());
  const auto age_max = std::chrono::duration_cast<std::chrono::seconds>(rules.age).count();
  std::vector<std::string> gone;
  for (std::size_t i = 1; i < saved.size(); ++i) {
    const bool is_one_too_many = rules.count != 0 && i >= rules.count;
    const bool is_too_old = rules.age.count() != 0 && unix_now_s - saved[i].first > age_max;
    if (is_one_too_many || is_too_old)
      gone.push_back(std::move(saved[i].second));
  }
  return gone;
}

}  // namespace troupe::actors::snapshots
