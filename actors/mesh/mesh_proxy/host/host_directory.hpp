// `sidecars/` in the data directory: one socket for each sidecar host, and stored configurations.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string_view>
#include <vector>

#include <sys/types.h>

#include "messages/result.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors::mesh_proxy {

struct host_connection {
  storage::owned_descriptor socket;
  pid_t pid = 0;  // 0: it is in another PID namespace
  std::filesystem::path file;

  void signal(int number) const;
};

class host_directory {
 public:
  explicit host_directory(std::filesystem::path data_dir) : data_dir_(std::move(data_dir)) {}

  const std::filesystem::path& data_dir() const { return data_dir_; }
  std::filesystem::path path() const { return data_dir_ / "sidecars"; }
  std::filesystem::path socket_of(pid_t host) const;
  std::filesystem::path error_file() const { return path() / "stderr"; }

  messages::result<void> create() const;
  messages::result<std::vector<std::filesystem::path>> files(std::string_view extension) const;

  // On the socket of the calling process.
  messages::result<storage::owned_descriptor> listen() const;
  // To every running host. Removes the sockets on which no process of the directory's owner
  // listens.
  messages::result<std::vector<host_connection>> connect() const;
  // Ends every host and waits for that. Returns their number.
  messages::result<std::size_t> stop_hosts() const;
  // Also deletes the stored configurations, which would miss later denies.
  messages::result<std::size_t> clear() const;

 private:
  std::filesystem::path data_dir_;
};

// Invalid unless a process of this user or of root was waiting.
storage::owned_descriptor accept_agent(int listener);

}  // namespace troupe::actors::mesh_proxy
