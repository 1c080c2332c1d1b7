#include "messages/text/nearest_word.hpp"

#include <algorithm>
#include <cstddef>

namespace troupe::messages {

namespace {

constexpr std::size_t letters_for_one_error = 3;

// Letters added, left out, replaced or swapped with their neighbour: the optimal string alignment
// distance, by rows.
std::size_t typing_errors(std::string_view a, std::string_view b) {
  std::vector<std::size_t> before_last;
  std::vector<std::size_t> last(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j)
    last[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row(b.size() + 1, i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replaced = last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, replaced});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        row[j] = std::min(row[j], before_last[j - 2] + 1);
    }
    before_last = std::move(last);
    last = std::move(row);
  }
  return last.back();
}

}  // namespace

std::string_view nearest_word(std::string_view word,
                              const std::vector<std::string_view>& candidates) {
  std::string_view nearest;
  std::size_t fewest = std::max<std::size_t>(1, word.size() / letters_for_one_error) + 1;
  for (const auto each : candidates) {
    const bool begun = !word.empty() && each.starts_with(word);
    const std::size_t errors = begun ? 1 : typing_errors(word, each);
    if (errors < fewest) {
      fewest = errors;
      nearest = each;
    }
  }
  return nearest;
}

}  // namespace troupe::messages
