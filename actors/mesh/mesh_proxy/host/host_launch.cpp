#include "actors/mesh/mesh_proxy/host/host_launch.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fstream>
#include <limits>
#include <set>
#include <vector>

#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "actors/rpc/results/digest.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr const char* own_executable = "/proc/self/exe";

// In the tarball the executable is the loader, whose arguments precede the command.
std::vector<std::string> host_command_line(const host_directory& directory) {
  std::vector<std::string> words;
  std::ifstream own("/proc/self/cmdline");
  for (std::string word; std::getline(own, word, '\0') && (words.empty() || word != "agent");)
    words.push_back(word);
  words.insert(words.end(),
               {"connect", "sidecar-host", "-data-dir=" + directory.data_dir().string()});
  return words;
}

// Returns 0 or an errno.
int spawn_detached(std::vector<std::string> words, int input, int errors, pid_t& pid) {
  std::vector<char*> arguments(words.size() + 1);
  for (std::size_t at = 0; at < words.size(); ++at)
    arguments[at] = words[at].data();
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  ::posix_spawn_file_actions_adddup2(&files, errors < 0 ? STDOUT_FILENO : errors, STDERR_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t blocked;  // the agent's signals, which `pkill -HUP troupe` sends to both
  sigemptyset(&blocked);
  for (const int each : {SIGHUP, SIGUSR1, SIGUSR2, SIGPIPE})
    sigaddset(&blocked, each);
  ::posix_spawnattr_setsigmask(&attributes, &blocked);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  const int error =
      ::posix_spawn(&pid, own_executable, &files, &attributes, arguments.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

messages::result<host_connection> launch_host(const host_directory& directory) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return storage::file_failure(errno, "starting", own_executable);
  storage::owned_descriptor ours(ends[0]);
  const storage::owned_descriptor theirs(ends[1]);
  // Not the agent's own, which may be a pipe whose reader waits for its end.
  constexpr int append = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
  const storage::owned_descriptor errors(
      directory.create() ? ::open(directory.error_file().c_str(), append, S_IRUSR | S_IWUSR) : -1);
  pid_t pid = 0;
  if (const int error =
          spawn_detached(host_command_line(directory), theirs.value(), errors.value(), pid))
    return storage::file_failure(error, "starting", own_executable);
  return host_connection{std::move(ours), pid, directory.socket_of(pid)};
}

// An inode's number is not reused while a running host has it mapped.
std::string program_identity() {
  std::set<std::string> files;
  std::ifstream maps("/proc/self/maps");
  for (std::string range, mode, offset, device, inode;
       maps >> range >> mode >> offset >> device >> inode;
       maps.ignore(std::numeric_limits<std::streamsize>::max(), '\n')) {
    if (mode.find('x') != std::string::npos)
      files.insert(" " + device + " " + inode);
  }
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  auto text = std::to_string(limit.rlim_cur);
  for (const auto& file : files)
    text += file;
  return sha256_digest_of(text);
}

}  // namespace troupe::actors::mesh_proxy
