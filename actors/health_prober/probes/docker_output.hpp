// What a program in a container writes, as Docker's daemon sends it: pieces of standard output and
// error, each behind eight bytes that say which of them it is and how long. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "actors/health_prober/probes/bounded_output.hpp"

namespace troupe::actors {

class docker_output {
 public:
  explicit docker_output(std::size_t kept_max) : text_(kept_max) {}

  void append(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto taken = left_ > 0 ? take_text(bytes) : take_head(bytes);
      bytes.remove_prefix(taken);
    }
  }

  // Its end.
  bounded_output& text() { return text_; }

 private:
  static constexpr std::size_t head_bytes = 8;

  std::size_t take_text(std::string_view bytes) {
    const auto piece = bytes.substr(0, left_);
    text_.append(piece);
    left_ -= piece.size();
    return piece.size();
  }

  std::size_t take_head(std::string_view bytes) {
    const auto piece = bytes.substr(0, head_bytes - head_filled_);
    std::copy(piece.begin(), piece.end(), head_.begin() + head_filled_);
    head_filled_ += piece.size();
    if (head_filled_ < head_bytes)
      return piece.size();
    head_filled_ = 0;
    for (std::size_t i = 4; i < head_bytes; ++i)
      left_ = left_ << 8 | static_cast<std::uint8_t>(head_[i]);
    return piece.size();
  }

  bounded_output text_;
  std::array<char, head_bytes> head_{};
  std::size_t head_filled_ = 0;
  std::size_t left_ = 0;  // of the present piece
};

}  // namespace troupe::actors
