// The one reader of files that people write: configuration, definitions, exports, tokens, keys. A
// library of its own, without CAF.
//
// What is no file fails with errc::io and Go's words: "open a: no such file or directory",
// "read a: is a directory". A pipe is read to its end, if somebody writes to it.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors {

// An export of the whole key/value store is the largest.
inline constexpr std::size_t file_bytes_max = std::size_t{256} << 20;

struct file_limits {
  std::size_t bytes_max = file_bytes_max;
  // For somebody who writes to a pipe; whoever does may take as long as it takes.
  std::chrono::milliseconds writer_timeout{5000};
};

// Byte for byte.
messages::result<std::string> read_file(const std::string& path, const file_limits& limits = {});

// UTF-8 without a byte order mark, also from a file in UTF-16, which Windows calls Unicode. Any
// other text fails with errc::bad_request: "a: line 3 is not UTF-8 ...".
messages::result<std::string> read_text_file(const std::string& path,
                                             const file_limits& limits = {});

// The same for text that came another way; `name` stands in the error.
messages::result<std::string> decode_text(std::string_view name, std::string bytes);

}  // namespace troupe::actors
