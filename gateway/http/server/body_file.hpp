// A request's body on the disk, for one that is too large for memory.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "actors/system/nameless_file.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

class body_file {
 public:
  // The first write creates the file, since that waits for the disk too.
  explicit body_file(std::filesystem::path folder) : folder_(std::move(folder)) {}

  // Waits for the disk; one at a time. After a failure it does nothing.
  void write(std::string_view piece);
  const std::optional<messages::failure>& failed() const { return failed_; }
  // For this process, as long as this object is there.
  std::filesystem::path path() const { return file_ ? file_->path() : "/dev/null"; }

 private:
  std::filesystem::path folder_;
  std::optional<actors::nameless_file> file_;
  std::optional<messages::failure> failed_;
};

}  // namespace troupe::gateway
