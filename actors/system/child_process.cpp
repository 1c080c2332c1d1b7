#include "actors/system/child_process.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <system_error>

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actors/system/exit_descriptor.hpp"
#include "actors/system/open_files.hpp"

extern char** environ;

namespace troupe::actors {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

struct program {
  std::string path;
  std::vector<char*> argv;         // closed by a null
  std::vector<char*> environment;  // too
  int input;                       // -1: nothing
  int output;                      // its standard output
  int errors;                      // its standard error
  bool has_own_group;
  rlimit files;
};

// In the child, which shares our memory until the program is loaded: system calls alone. Signals as
// a fresh program expects them; no descriptor of ours but its three.
[[noreturn]] void become(const program& wanted, volatile int& failed) {
  struct sigaction standard {};
  standard.sa_handler = SIG_DFL;
  for (int signal = 1; signal < NSIG; ++signal)
    sigaction(signal, &standard, nullptr);
  if (wanted.has_own_group)
    setpgid(0, 0);
  setrlimit(RLIMIT_NOFILE, &wanted.files);
  const int input = wanted.input >= 0 ? wanted.input : open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (input >= 0 && dup2(input, 0) >= 0 && dup2(wanted.output, 1) >= 0 &&
      dup2(wanted.errors, 2) >= 0) {
    closefrom(3);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, nullptr);
    execve(wanted.path.c_str(), wanted.argv.data(), wanted.environment.data());
  }
  failed = errno;
  _exit(1);
}

// posix_spawn() cannot give a program another limit of open files than ours. 0 or an errno.
int load(const program& wanted, pid_t& pid) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);  // our handlers must not run in the child
  volatile int failed = 0;
  const pid_t child = vfork();  // NOLINT(clang-analyzer-security.insecureAPI.vfork): see become()
  if (child == 0)
    become(wanted, failed);
  const int error = child < 0 ? errno : failed;
  // Where vfork() does not wait, as under TSan, the group must still exist when this returns.
  if (child > 0 && wanted.has_own_group)
    setpgid(child, child);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (child > 0 && error != 0)
    take_exit_code(child);
  pid = child;
  return error;
}

// As the shell finds it. Empty: there is none.
std::string path_of(const std::string& name) {
  if (name.find('/') != std::string::npos)
    return name;
  const char* folders = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe): nobody changes it
  std::istringstream each(folders != nullptr ? folders : "/bin:/usr/bin");
  for (std::string folder; std::getline(each, folder, ':');) {
    const auto path = (folder.empty() ? "." : folder) + "/" + name;
    std::error_code ignored;
    if (::access(path.c_str(), X_OK) == 0 && !std::filesystem::is_directory(path, ignored))
      return path;
  }
  return {};
}

failure not_started(const std::string& program, int error) {
  std::string why = std::strerror(error);  // NOLINT(concurrency-mt-unsafe): glibc's is safe
  why.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(why.front())));
  if (error == ENOENT && program.find('/') == std::string::npos)
    return {errc::io, fmt::format("exec: \"{}\": executable file not found in $PATH", program)};
  return {errc::io, fmt::format("fork/exec {}: {}", program, why)};
}

// A file in memory that holds the text, read from its beginning; -1 and errno: there is none.
int file_of(const std::string& text) {
  const int file = memfd_create("input", MFD_CLOEXEC);
  for (std::string_view rest = text; file >= 0 && !rest.empty();) {
    const auto written = write(file, rest.data(), rest.size());
    if (written < 0) {
      close(file);
      return -1;
    }
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  if (file >= 0)
    lseek(file, 0, SEEK_SET);
  return file;
}

std::vector<char*> environment_with(const std::vector<std::string>& variables) {
  std::vector<char*> all;
  all.reserve(variables.size() + 1);
  for (const auto& each : variables)
    all.push_back(const_cast<char*>(each.c_str()));
  for (char** each = environ; *each != nullptr; ++each)
    all.push_back(*each);
  all.push_back(nullptr);
  return all;
}

}  // namespace

result<child_process> start_child(const std::vector<std::string>& arguments,
                                  const child_input& input, child_output goes) {
  const bool is_piped = goes != child_output::ours;
  const bool is_apart = goes == child_output::errors_apart;
  std::array<int, 2> output{-1, -1};
  std::array<int, 2> error_output{-1, -1};
  const auto give_up = [&](int error) {
    for (const int end : {output[0], error_output[0]}) {
      if (end >= 0)
        close(end);
    }
    return not_started(arguments.front(), error);
  };
  if (is_piped && pipe2(output.data(), O_CLOEXEC) != 0)
    return give_up(errno);
  if (is_apart && pipe2(error_output.data(), O_CLOEXEC) != 0) {
    const int failed = errno;
    close(output[1]);
    return give_up(failed);
  }
  const bool has_text = !input.is_ours && !input.text.empty();
  const int other_input = input.descriptor < 0 && input.is_ours ? STDIN_FILENO : input.descriptor;
  program wanted{.path = path_of(arguments.front()),
                 .argv = {},
                 .environment = environment_with(input.variables),
                 .input = has_text ? file_of(input.text) : other_input,
                 .output = is_piped ? output[1] : STDOUT_FILENO,
                 .errors = is_apart   ? error_output[1]
                           : is_piped ? output[1]
                                      : STDERR_FILENO,
                 .has_own_group = !input.is_ours,
                 .files = files_of_programs()};
  wanted.argv.reserve(arguments.size() + 1);
  for (const auto& argument : arguments)
    wanted.argv.push_back(const_cast<char*>(argument.c_str()));
  wanted.argv.push_back(nullptr);

  child_process child;
  const bool has_input = !has_text || wanted.input >= 0;
  const int error = wanted.path.empty() ? ENOENT : has_input ? load(wanted, child.pid) : EIO;
  if (is_piped)
    close(output[1]);
  if (is_apart)
    close(error_output[1]);
  if (has_text && wanted.input >= 0)
    close(wanted.input);
  if (error != 0)
    return give_up(error);
  child.output_descriptor = output[0];
  child.error_descriptor = error_output[0];
  child.exit_descriptor = exit_descriptor(child.pid);
  if (child.exit_descriptor < 0) {
    const int failed = errno;
    kill(child.pid, SIGKILL);
    take_exit_code(child.pid);
    return give_up(failed);
  }
  return child;
}

int take_exit_status(pid_t pid) {
  int status = 0;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR)
      return -1;
  }
  return status;
}

int take_exit_code(pid_t pid) {
  const int status = take_exit_status(pid);
  return status != -1 && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

void kill_group(pid_t pid) {
  if (pid > 1)
    kill(-pid, SIGKILL);
}

}  // namespace troupe::actors
