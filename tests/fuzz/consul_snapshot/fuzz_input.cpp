// The first byte selects what the rest is. The archive around it gets correct checksums.
//   'm'    two parts: meta.json and state.bin
//   'd'    records, whose datacenter is renamed
//   other  records: a type byte and MessagePack
#include "tests/fuzz/fuzz_input.hpp"

#include <filesystem>
#include <string>

#include "storage/consul_snapshot/convert.hpp"
#include "tests/fuzz/archive/archive_file.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

using messages::ensure;

void check_conversion(std::string_view meta, std::string_view state, bool renames) {
  const int converted = ::memfd_create("converted", MFD_CLOEXEC);
  const auto report = storage::consul::convert(
      descriptor_path(gzip_file_of(tar_archive_of(meta, state))), converted,
      {.scratch = std::filesystem::temp_directory_path(),
       .unix_now_ns = 1'800'000'000'000'000'000,
       .datacenter = renames ? "east" : "",
       .renamed_from = renames ? "dc1" : ""});
  if (report) {
    ensure(storage::verify_archive(descriptor_path(converted)).has_value());
    ensure(storage::consul::check_losses(*report, {}).has_value() == report->blockers.empty());
  } else {
    ensure(report.error().code != messages::errc::io);
    ensure(::lseek(converted, 0, SEEK_END) == 0);
  }
  ::close(converted);
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  // Protobuf only logs that it has serialized invalid UTF-8, which it cannot parse again.
  google::protobuf::SetLogHandler([](auto, const char*, int, const std::string& line) {
    ensure(line.find("when serializing") == std::string::npos);
  });
  const auto selector = take_byte(bytes);
  if (selector == 'm') {
    const auto meta = take_part(bytes);
    return check_conversion(meta, bytes, false);
  }
  const std::string empty_header = "\x80";
  check_conversion(R"({"Version":1,"Index":1000,"Term":2})", empty_header + std::string(bytes),
                   selector == 'd');
}

}  // namespace troupe::tests::fuzz
