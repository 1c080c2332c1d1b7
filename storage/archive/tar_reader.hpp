// Reads the members of a gzipped tar archive in order, and hashes each.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "messages/result.hpp"
#include "storage/archive/digest.hpp"
#include "storage/archive/packed_file.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::storage {

messages::failure unreadable_snapshot(const std::string& why);

class tar_reader {
 public:
  static messages::result<std::unique_ptr<tar_reader>> open(const std::filesystem::path& file);
  explicit tar_reader(int descriptor) : file_(descriptor), in_(descriptor) {}

  // The next member must have this name.
  messages::result<void> begin(std::string_view name);
  std::uint64_t left() const { return left_; }
  messages::result<void> read(char* into, std::size_t size);
  messages::result<void> end(std::string_view name);
  // All three, for a small member.
  messages::result<std::string> read_whole(std::string_view name);

  // Compares the last member, SHA256SUMS, with those before it, and checks the gzip trailer.
  messages::result<void> verify();

 private:
  owned_descriptor file_;
  unpacking_file in_;
  std::vector<std::string> sums_;  // lines as sha256sum writes them
  running_digest sum_;
  std::uint64_t left_ = 0;
  std::size_t padding_ = 0;
};

}  // namespace troupe::storage
