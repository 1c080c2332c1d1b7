#include "gateway/cli/commands/system_program.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fmt/format.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::gateway::cli {

namespace {

messages::failure system_failure(std::string_view doing, int number) {
  return {messages::errc::io, fmt::format("{}: {}", doing, std::strerror(number))};
}

std::vector<char*> argument_vector(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (auto& word : words)
    pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::string content_of(int descriptor) {
  std::string content;
  std::array<char, 4'096> piece{};
  for (;;) {
    const auto count =
        ::pread(descriptor, piece.data(), piece.size(), static_cast<off_t>(content.size()));
    if (count <= 0)
      return content;
    content.append(piece.data(), static_cast<std::size_t>(count));
  }
}

messages::result<std::string> run_with_files(std::vector<std::string> words, int input,
                                             int output) {
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
  const auto arguments = argument_vector(words);
  pid_t child = 0;
  const int error =
      ::posix_spawn(&child, arguments[0], &actions, nullptr, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0)
    return system_failure("cannot run " + words[0], error);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR)
      return system_failure("cannot wait for " + words[0], errno);
  }
  auto text = content_of(output);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
    return text;
  text.erase(text.find_last_not_of("\r\n") + 1);
  return messages::failure{messages::errc::failed, fmt::format("{} failed: {}", words[0], text)};
}

}  // namespace

std::string find_program(const std::string& name, std::string_view directories) {
  while (!directories.empty()) {
    const auto directory = directories.substr(0, directories.find(':'));
    directories.remove_prefix(std::min(directory.size() + 1, directories.size()));
    const auto path = std::filesystem::path(directory) / name;
    std::error_code missing;
    if (!directory.empty() && std::filesystem::is_regular_file(path, missing) &&
        ::access(path.c_str(), X_OK) == 0)
      return path.string();
  }
  return {};
}

messages::result<int> inherited_memory_file(std::string_view content) {
  const int file = ::memfd_create("troupe", 0);
  if (file < 0)
    return system_failure("memfd_create", errno);
  if (::pwrite(file, content.data(), content.size(), 0) == static_cast<ssize_t>(content.size()))
    return file;
  auto why = system_failure("cannot write to a file in memory", errno);
  ::close(file);
  return why;
}

messages::result<std::string> program_output(const std::vector<std::string>& words,
                                             std::string_view input) {
  const auto from = inherited_memory_file(input);
  if (!from)
    return from.error();
  const auto to = inherited_memory_file("");
  auto output = to ? run_with_files(words, *from, *to) : to.error();
  ::close(*from);
  if (to)
    ::close(*to);
  return output;
}

messages::failure replace_process(const std::vector<std::string>& words) {
  auto copy = words;
  const auto arguments = argument_vector(copy);
  ::execv(arguments[0], arguments.data());
  return system_failure("cannot run " + words[0], errno);
}

}  // namespace troupe::gateway::cli
