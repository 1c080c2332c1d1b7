#include "actors/system/text_file.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <system_error>

#include <boost/locale/encoding_utf.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "messages/text/utf8.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

// Of a pipe this returns before there is a writer.
int open_to_read(const std::string& path) {
  return ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
}

// "open a: no such file or directory"
failure system_failure(std::string_view doing, const std::string& path) {
  auto why = std::generic_category().message(errno);
  why.front() = static_cast<char>(why.front() | 0x20);
  return {errc::io, fmt::format("{} {}: {}", doing, path, why)};
}

std::string shown_size(std::size_t bytes) {
  constexpr std::size_t mebibyte = 1 << 20;
  return bytes % mebibyte == 0 ? fmt::format("{} MiB", bytes / mebibyte)
                               : fmt::format("{} bytes", bytes);
}

enum class byte_order { little, big };

// What Windows calls Unicode. It may lack the mark; then the zero beside its first letter tells.
bool is_utf16(std::string_view bytes, byte_order order) {
  if (bytes.size() < 2)
    return false;
  const char low = bytes[order == byte_order::little ? 0 : 1];
  const char high = bytes[order == byte_order::little ? 1 : 0];
  return (low == '\xff' && high == '\xfe') || (low != '\0' && high == '\0');
}

result<std::string> from_utf16(std::string_view name, std::string_view bytes, byte_order order) {
  const auto unit = [&](std::size_t i) {
    const auto first = static_cast<unsigned char>(bytes[i]);
    const auto second = static_cast<unsigned char>(bytes[i + 1]);
    return static_cast<char16_t>(order == byte_order::little ? first | second << 8
                                                             : first << 8 | second);
  };
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (std::size_t i = 0; i + 1 < bytes.size(); i += 2)
    units += unit(i);
  constexpr char16_t byte_order_mark = 0xfeff;
  if (units.starts_with(byte_order_mark))
    units.erase(0, 1);
  try {
    if (bytes.size() % 2 == 0)
      return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {  // as if it ended within a letter
  }
  return failure{errc::bad_request, fmt::format("{} is damaged UTF-16: save it as UTF-8", name)};
}

}  // namespace

result<std::string> read_file(const std::string& path, const file_limits& limits) {
  const storage::owned_descriptor file(open_to_read(path));
  if (!file.valid())
    return system_failure("open", path);
  constexpr std::size_t piece_bytes = 1 << 16;
  std::string bytes;
  for (std::size_t filled = 0;;) {
    pollfd readable{file.value(), POLLIN, 0};
    const bool is_ready = TEMP_FAILURE_RETRY(::poll(
                              &readable, 1, static_cast<int>(limits.writer_timeout.count()))) != 0;
    bytes.resize(filled + piece_bytes);
    const auto count = ::read(file.value(), bytes.data() + filled, piece_bytes);
    if (count < 0 && errno != EAGAIN && errno != EINTR)
      return system_failure("read", path);
    if (count == 0 && !is_ready)
      return failure{errc::io, fmt::format("read {}: the pipe has no writer", path)};
    filled += static_cast<std::size_t>(std::max<ssize_t>(count, 0));
    if (filled > limits.bytes_max)
      return failure{errc::bad_request,
                     fmt::format("{} has more than {}", path, shown_size(limits.bytes_max))};
    if (count == 0) {
      bytes.resize(filled);
      return bytes;
    }
  }
}

result<std::string> decode_text(std::string_view name, std::string bytes) {
  for (const auto order : {byte_order::little, byte_order::big}) {
    if (is_utf16(bytes, order))
      return from_utf16(name, bytes, order);
  }
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (bytes.starts_with(byte_order_mark))
    bytes.erase(0, byte_order_mark.size());
  const auto valid = messages::utf8_valid_until(bytes);
  if (valid == bytes.size())
    return bytes;
  const auto line =
      1 + std::count(bytes.begin(), bytes.begin() + static_cast<std::ptrdiff_t>(valid), '\n');
  return failure{errc::bad_request,
                 fmt::format("{}: line {} is not UTF-8 (byte 0x{:02x}): save the file as UTF-8",
                             name, line, static_cast<unsigned char>(bytes[valid]))};
}

result<std::string> read_text_file(const std::string& path, const file_limits& limits) {
  auto bytes = read_file(path, limits);
  return bytes ? decode_text(path, std::move(*bytes)) : bytes;
}

}  // namespace troupe::actors
