#include "deploy/agent/node/development_directory.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>

#include <unistd.h>

namespace troupe::agent {

namespace fs = std::filesystem;

messages::result<std::unique_ptr<development_directory>> development_directory::make(
    bool in_memory) {
  const char* const configured = std::getenv("TMPDIR");
  const char* const fallback = configured != nullptr && *configured != 0 ? configured : "/tmp";
  int error = 0;
  // In a chroot or a container, /dev/shm may exist without being writable.
  for (const char* parent : {in_memory ? "/dev/shm" : fallback, fallback}) {
    std::string path = std::string(parent) + "/troupe-dev-XXXXXX";
    if (mkdtemp(path.data()) != nullptr)
      return std::unique_ptr<development_directory>(new development_directory(path));
    error = errno;
  }
  return messages::failure{messages::errc::io,
                           std::string("failed to create a temporary directory in ") + fallback +
                               ": " + std::strerror(error) + "; set TMPDIR"};
}

messages::result<std::unique_ptr<development_directory>> development_directory::make_or_resume() {
  constexpr auto variable = "TROUPE_DEV_DIRECTORY";
  // restart_process() keeps the PID. A child process inherits the variable, but has another.
  const auto owner = std::to_string(::getpid()) + ":";
  if (const char* const value = std::getenv(variable);
      value != nullptr && std::string_view(value).starts_with(owner)) {
    if (const fs::path path = value + owner.size();
        path.filename().string().starts_with("troupe-dev-"))
      return std::unique_ptr<development_directory>(new development_directory(path));
  }
  auto made = make(true);
  if (made)
    ::setenv(variable, (owner + (*made)->path().string()).c_str(), 1);
  return made;
}

development_directory::~development_directory() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

}  // namespace troupe::agent
