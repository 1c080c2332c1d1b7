// limit_reached<"filter_bytes_max">() counts one refusal or drop in the metric `limit.reached`,
// labelled with that name. Every name needs a row in deploy/docs/reference/limits.md.
//
// Pure code may call it: it does not block, and nothing can read the count back.
#pragma once

#include <atomic>
#include <cstddef>
#include <string_view>
#include <vector>

namespace troupe::messages {

// A string literal as a template argument, so that user input cannot become a label.
template <std::size_t Size>
struct limit_name {
  constexpr limit_name(const char (&literal)[Size]) {
    for (std::size_t i = 0; i < Size; ++i)
      text[i] = literal[i];
  }
  char text[Size]{};
};

// Every name that the program counts. It is complete before main(), so each series can start at 0:
// rate() and increase() miss the first increment of a series that did not exist before.
inline std::vector<std::string_view>& limit_names() {
  static std::vector<std::string_view> names;
  return names;
}

// Takes a position in limit_names(), on any thread. Null in programs without metrics.
inline std::atomic<void (*)(std::size_t)> limit_observer{nullptr};

inline std::size_t add_limit_name(std::string_view name) {
  limit_names().push_back(name);
  return limit_names().size() - 1;
}

template <limit_name Name>
inline const std::size_t limit_position = add_limit_name(Name.text);

template <limit_name Name>
void limit_reached() {
  if (auto* const observer = limit_observer.load(std::memory_order_acquire))
    observer(limit_position<Name>);
}

}  // namespace troupe::messages
