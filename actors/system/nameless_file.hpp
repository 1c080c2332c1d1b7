// Files for what is too large for memory and is needed only for a while. They have no name, so
// their space is free again when the last descriptor is closed, also that of a killed process.
#pragma once

#include <cstdint>
#include <filesystem>

#include "messages/result.hpp"

namespace troupe::actors {

class nameless_file {
 public:
  // Fails with errc::io.
  static messages::result<nameless_file> make(const std::filesystem::path& in);
  nameless_file(nameless_file&& other) noexcept;
  nameless_file& operator=(nameless_file&&) = delete;
  ~nameless_file();

  int descriptor() const { return descriptor_; }
  // By which this process may open it once more, to read from its start.
  std::filesystem::path path() const;

 private:
  explicit nameless_file(int descriptor) : descriptor_(descriptor) {}
  int descriptor_;
};

// The space that those of this process take on the volume of that folder.
std::uint64_t nameless_bytes_beside(const std::filesystem::path& folder);

// Fails with errc::io if a file that grows here would soon leave no room for what the agent has to
// write: limits::disk_free_bytes_min, or a sixteenth of a small volume.
messages::result<void> check_space(int descriptor);

}  // namespace troupe::actors
