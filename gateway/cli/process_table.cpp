#include "gateway/cli/process_table.hpp"

#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <sstream>
#include <string>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::gateway::cli {

namespace {

std::optional<process_row> read_process_row(const std::filesystem::path& directory) {
  const int file = ::open((directory / "stat").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return std::nullopt;
  std::array<char, 512> text{};
  const auto size = ::read(file, text.data(), text.size());
  ::close(file);
  if (size <= 0)
    return std::nullopt;
  return parse_process_stat({text.data(), static_cast<std::size_t>(size)});
}

}  // namespace

// "PID (NAME) STATE PARENT GROUP SESSION ...". The name can contain anything, even ") ".
std::optional<process_row> parse_process_stat(std::string_view text) {
  const auto name_end = text.rfind(')');
  if (name_end == std::string_view::npos)
    return std::nullopt;
  std::istringstream fields(std::string(text.substr(0, text.find(' '))) +
                            std::string(text.substr(name_end + 1)));
  process_row row;
  char state = 0;
  if (fields >> row.pid >> state >> row.parent >> row.group >> row.session)
    return row;
  return std::nullopt;
}

std::vector<process_row> with_descendants(std::vector<process_row> roots,
                                          const std::vector<process_row>& table) {
  std::multimap<pid_t, process_row> by_parent;
  for (const auto& row : table)
    by_parent.emplace(row.parent, row);
  // The table is not read atomically, so a reused PID could form a cycle.
  std::set<pid_t> seen;
  for (const auto& root : roots)
    seen.insert(root.pid);
  for (std::size_t i = 0; i < roots.size(); ++i) {
    const auto [first, last] = by_parent.equal_range(roots[i].pid);
    for (auto child = first; child != last; ++child) {
      if (seen.insert(child->second.pid).second)
        roots.push_back(child->second);
    }
  }
  return roots;
}

std::vector<process_row> read_process_table() {
  std::vector<process_row> table;
  std::error_code error;
  if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid()))
    return table;
  for (std::filesystem::directory_iterator each("/proc", error), end; !error && each != end;
       each.increment(error)) {
    if (each->path().filename().string().find_first_not_of("0123456789") != std::string::npos)
      continue;
    if (const auto row = read_process_row(each->path()))
      table.push_back(*row);
  }
  return table;
}

}  // namespace troupe::gateway::cli
