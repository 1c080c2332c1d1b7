#include "storage/kv_quota/prefix_sizes.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "storage/kv/kv_row_summary.hpp"
#include "storage/kv/tables.hpp"

namespace troupe::storage {

namespace {

constexpr std::size_t depth_max = 3;
constexpr std::ptrdiff_t kept_by_each_size = 64;

void keep_largest(std::vector<prefix_size>& found) {
  if (std::ssize(found) <= 2 * kept_by_each_size)
    return;
  const auto middle = found.begin() + kept_by_each_size;
  std::ranges::nth_element(found, middle, std::greater<>(), &prefix_size::bytes);
  std::ranges::nth_element(middle, middle + kept_by_each_size, found.end(), std::greater<>(),
                           &prefix_size::new_bytes);
  found.resize(2 * kept_by_each_size);
}

}  // namespace

std::vector<prefix_size> read_large_prefixes(const transaction& txn,
                                             std::uint64_t new_after_index) {
  std::vector<prefix_size> found;
  std::vector<prefix_size> open;  // the folders of the last key, the outermost first
  prefix_size outside;
  const auto close_all_but_those_of = [&](std::string_view key) {
    for (; !open.empty() && !key.starts_with(open.back().prefix); open.pop_back())
      found.push_back(std::move(open.back()));
    if (std::ssize(found) > 16 * kept_by_each_size)
      keep_largest(found);
  };
  for (auto rows = txn.scan<kv_table>(); rows.next();) {
    const auto key = rows.key();
    close_all_but_those_of(key);
    while (open.size() < depth_max) {
      const auto slash = key.find('/', open.empty() ? 0 : open.back().prefix.size());
      if (slash == std::string_view::npos)
        break;
      open.push_back({.prefix = std::string(key.substr(0, slash + 1))});
    }
    const auto row = summarize_kv_row(rows.raw());
    const auto add_to = [&](prefix_size& sum) {
      sum.bytes += row.bytes;
      sum.new_bytes += row.create_index > new_after_index ? row.bytes : 0;
    };
    std::ranges::for_each(open, add_to);
    if (open.empty())
      add_to(outside);
  }
  close_all_but_those_of({});
  found.push_back(std::move(outside));
  keep_largest(found);
  return found;
}

}  // namespace troupe::storage
