#include "actors/mesh/mesh_proxy/host/host_directory.hpp"

#include <cerrno>
#include <csignal>
#include <string>

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr int host_exit_timeout_ms = 3'000;

// Calls bind() or connect() through the directory's descriptor: sun_path holds only 107 bytes.
messages::result<storage::owned_descriptor> unix_socket_at(const std::filesystem::path& file,
                                                           decltype(&::connect) call) {
  const storage::owned_descriptor directory(
      ::open(file.parent_path().c_str(), O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  storage::owned_descriptor made(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  fmt::format("/proc/self/fd/{}/{}", directory.value(), file.filename().string())
      .copy(address.sun_path, sizeof address.sun_path - 1);
  if (!directory.valid() || !made.valid() ||
      call(made.value(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    const int error = errno;
    auto why = storage::file_failure(error, "opening", file);
    why.code =
        error == ECONNREFUSED || error == ENOENT ? messages::errc::not_found : messages::errc::io;
    return why;
  }
  return made;
}

ucred credentials_of_peer(int socket) {
  ucred peer{.pid = 0, .uid = static_cast<uid_t>(-1), .gid = 0};
  socklen_t size = sizeof peer;
  ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  return peer;
}

// A host closes its sidecars' ports before this connection.
bool ends_on(const host_connection& host, int signal) {
  host.signal(signal);
  pollfd closed{host.socket.value(), POLLRDHUP, 0};
  return TEMP_FAILURE_RETRY(::poll(&closed, 1, host_exit_timeout_ms)) > 0;
}

}  // namespace

void host_connection::signal(int number) const {
  if (pid > 0)
    ::kill(pid, number);
}

std::filesystem::path host_directory::socket_of(pid_t host) const {
  return path() / fmt::format("{}.sock", host);
}

messages::result<void> host_directory::create() const {
  if (::mkdir(path().c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return storage::file_failure(errno, "creating", path());
  return {};
}

messages::result<std::vector<std::filesystem::path>> host_directory::files(
    std::string_view extension) const {
  std::vector<std::filesystem::path> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path(), error), end; at != end; at.increment(error)) {
    if (at->path().extension() == extension)
      found.push_back(at->path());
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return storage::file_failure(error.value(), "reading", path());
  return found;
}

messages::result<storage::owned_descriptor> host_directory::listen() const {
  if (const auto made = create(); !made)
    return made.error();
  const auto file = socket_of(::getpid());
  ::unlink(file.c_str());
  auto bound = unix_socket_at(file, ::bind);
  if (bound && ::listen(bound->value(), SOMAXCONN) != 0)
    return storage::file_failure(errno, "listening on", file);
  return bound;
}

messages::result<std::vector<host_connection>> host_directory::connect() const {
  const auto sockets = files(".sock");
  if (!sockets)
    return sockets.error();
  // Root may be about to signal the peer, so a link must not lead it to another user's process.
  struct stat status {};
  if (!sockets->empty() && (::lstat(path().c_str(), &status) != 0 || !S_ISDIR(status.st_mode)))
    return storage::file_failure(ENOTDIR, "reading", path());
  std::vector<host_connection> hosts;
  for (const auto& file : *sockets) {
    auto socket = unix_socket_at(file, ::connect);
    if (!socket && socket.error().code != messages::errc::not_found)
      return socket.error();
    const auto peer = credentials_of_peer(socket ? socket->value() : -1);
    if (peer.uid == status.st_uid)
      hosts.push_back({*std::move(socket), peer.pid, file});
    else if (::unlink(file.c_str()) != 0 && errno != ENOENT)
      return storage::file_failure(errno, "removing", file);
  }
  return hosts;
}

messages::result<std::size_t> host_directory::stop_hosts() const {
  const auto hosts = connect();
  if (!hosts)
    return hosts.error();
  for (const auto& host : *hosts) {
    if (!ends_on(host, SIGTERM) && !ends_on(host, SIGKILL))
      return messages::failure{messages::errc::timed_out,
                               "the sidecar host on " + host.file.string() + " does not exit"};
    ::unlink(host.file.c_str());
  }
  return hosts->size();
}

messages::result<std::size_t> host_directory::clear() const {
  auto stopped = stop_hosts();
  std::error_code error;
  std::filesystem::remove_all(path(), error);
  if (stopped && error)
    return storage::file_failure(error.value(), "removing", path());
  return stopped;
}

storage::owned_descriptor accept_agent(int listener) {
  storage::owned_descriptor accepted(::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC));
  const auto user = credentials_of_peer(accepted.value()).uid;
  return storage::owned_descriptor(user == ::geteuid() || user == 0 ? accepted.release() : -1);
}

}  // namespace troupe::actors::mesh_proxy
