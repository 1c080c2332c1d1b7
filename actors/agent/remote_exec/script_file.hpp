// A script as a file, which its first line may name another program than the shell for.
#pragma once

#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors::remote_exec {

class script_file {
 public:
  // Among the system's temporary files, for this user alone. Fails with errc::io.
  static messages::result<script_file> make(std::string_view text);

  script_file() = default;
  ~script_file();  // removes it
  script_file(script_file&& other) noexcept;
  script_file& operator=(script_file&& other) noexcept;
  script_file(const script_file&) = delete;
  script_file& operator=(const script_file&) = delete;

  const std::string& path() const { return path_; }

 private:
  std::string path_;  // empty: none
};

}  // namespace troupe::actors::remote_exec
