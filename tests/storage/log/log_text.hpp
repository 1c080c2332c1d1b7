// A Raft log as one line of text, for comparing whole logs; a file as its bytes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <utility>

#include "storage/log/log_view.hpp"

namespace troupe::storage::tests {

namespace m = troupe::messages;

inline m::LogEntry entry(std::uint64_t index, std::uint64_t term, std::string data = "x") {
  m::LogEntry made;
  made.set_index(index);
  made.set_term(term);
  made.set_data(std::move(data));
  return made;
}

inline std::string text(const log_view& log) {
  std::string all = "first " + std::to_string(log.first_index().value) + " last " +
                    std::to_string(log.last_index().value) + " cut " +
                    std::to_string(log.snapshot_index().value) + "@" +
                    std::to_string(log.snapshot_term().value) + ":";
  for (const auto& e : log.entries(log.first_index(), 1000, 1 << 20))
    all += " " + std::to_string(e.index()) + "@" + std::to_string(e.term()) + "=" + e.data();
  for (std::uint64_t index = 0; index <= log.last_index().value + 2; ++index) {
    const auto at = log.term_at({index});
    all += at ? " " + std::to_string(at->value) : " -";
  }
  return all;
}

inline std::string read_whole(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

inline void write_whole(const std::filesystem::path& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary) << bytes;
}

}  // namespace troupe::storage::tests
