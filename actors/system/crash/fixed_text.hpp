// Text that a signal handler can build: it never allocates, and drops what does not fit.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::actors::crash {

template <std::size_t Capacity>
class fixed_text {
 public:
  // For strings and integers only: fmt may allocate for other types.
  template <class... Values>
  void add(fmt::format_string<Values...> format, Values&&... values) {
    const auto end = fmt::format_to_n(bytes_.data() + size_, Capacity - size_, format,
                                      std::forward<Values>(values)...);
    size_ = end.out - bytes_.data();
  }

  std::string_view view() const { return {bytes_.data(), size_}; }
  const char* c_str() const { return bytes_.data(); }

 private:
  std::array<char, Capacity + 1> bytes_{};
  std::size_t size_ = 0;
};

}  // namespace troupe::actors::crash
