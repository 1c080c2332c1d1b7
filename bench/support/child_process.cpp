#include "bench/support/child_process.hpp"

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <utility>

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench/support/load_client.hpp"

namespace troupe::bench {

namespace {

// A group of its own: what it starts ends with it.
void begin_child() {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setpgid(0, 0);
}

}  // namespace

child child::program(const std::vector<std::string>& command) {
  const pid_t process = fork();
  if (process == 0) {
    begin_child();
    const int nowhere = open("/dev/null", O_RDWR);
    dup2(nowhere, STDOUT_FILENO);
    closefrom(STDERR_FILENO + 1);  // it must not keep this program's connections open
    std::vector<char*> words;
    words.reserve(command.size() + 1);
    for (const auto& word : command)
      words.push_back(const_cast<char*>(word.c_str()));
    words.push_back(nullptr);
    execvp(words.front(), words.data());
    std::perror(words.front());
    _exit(127);
  }
  setpgid(process, process);  // it may not have come to that yet
  return child(process);
}

child child::function(const std::function<void()>& body) {
  const pid_t process = fork();
  if (process == 0) {
    begin_child();
    body();
    _exit(0);
  }
  setpgid(process, process);  // it may not have come to that yet
  return child(process);
}

child::child(child&& other) noexcept : process_(std::exchange(other.process_, 0)) {}

child::~child() {
  if (process_ == 0)
    return;
  kill(-process_, SIGKILL);
  int status = 0;
  waitpid(process_, &status, 0);
  if (status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL))
    return;
  // What was measured without it is no result.
  std::fprintf(stderr, "process %d ended early, with wait status %#x\n", process_, status);
  std::fflush(stdout);
  std::_Exit(1);
}

// By its clock: /proc counts in steps of 10 ms.
double child::cpu_seconds() const {
  clockid_t own{};
  timespec used{};
  if (clock_getcpuclockid(process_, &own) != 0 || clock_gettime(own, &used) != 0)
    return 0;
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

double child::resident_megabytes() const {
  std::ifstream file("/proc/" + std::to_string(process_) + "/statm");
  double pages = 0;
  file >> pages >> pages;
  return pages * static_cast<double>(sysconf(_SC_PAGESIZE)) / 1e6;
}

void child::pause() const {
  kill(process_, SIGSTOP);
}

void child::terminate() const {
  kill(process_, SIGTERM);
}

// The destructor collects its status.
bool child::has_exited() const {
  siginfo_t state{};
  waitid(P_PID, static_cast<id_t>(process_), &state, WEXITED | WNOHANG | WNOWAIT);
  return state.si_pid != 0;
}

double child::allocated_megabytes() const {
  std::ifstream file("/proc/" + std::to_string(process_) + "/statm");
  double resident = 0;
  double of_files = 0;
  file >> resident >> resident >> of_files;
  return (resident - of_files) * static_cast<double>(sysconf(_SC_PAGESIZE)) / 1e6;
}

// Never the same one twice, and below the range from which outgoing connections get theirs.
int free_port() {
  constexpr int first = 10'000;
  constexpr int count = 20'000;
  static std::atomic<int> next = getpid() % (count / 100) * 100;
  for (;;) {
    const int port = first + next++ % count;
    const int descriptor = socket(AF_INET, SOCK_STREAM, 0);
    const auto address = loopback(port);
    const bool is_free =
        bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
    close(descriptor);
    if (is_free || descriptor < 0)
      return port;
  }
}

int ask_once(int port, const std::string& request) {
  const int descriptor = socket(AF_INET, SOCK_STREAM, 0);
  auto address = loopback(port);
  char answer[64] = {};
  if (connect(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
      send(descriptor, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
    const timeval limit{.tv_sec = 10, .tv_usec = 0};
    setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    if (recv(descriptor, answer, sizeof answer - 1, 0) <= 0)
      answer[0] = '\0';
  }
  close(descriptor);
  return answer[0] == 'H' ? std::atoi(answer + 9) : 0;
}

std::string answer_to(int port, const std::string& request) {
  const int descriptor = socket(AF_INET, SOCK_STREAM, 0);
  auto address = loopback(port);
  const timeval limit{.tv_sec = 1, .tv_usec = 0};
  setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  std::string text;
  if (connect(descriptor, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
      send(descriptor, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
    char buffer[16384];
    ssize_t count = 0;
    while ((count = recv(descriptor, buffer, sizeof buffer, 0)) > 0)
      text.append(buffer, static_cast<std::size_t>(count));
  }
  close(descriptor);
  return text;
}

std::string member_of(const std::string& json, const std::string& name) {
  const auto at = json.find('"' + name + "\":\"");
  if (at == std::string::npos)
    return {};
  const auto from = at + name.size() + 4;
  return json.substr(from, json.find('"', from) - from);
}

}  // namespace troupe::bench
