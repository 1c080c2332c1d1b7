#include "gateway/cli/completion_setup.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>

#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/environment.hpp"
#include "gateway/cli/shell_word.hpp"

namespace troupe::gateway::cli {

namespace {

namespace fs = std::filesystem;

// A shell's file, and the lines that it needs.
struct shell_file {
  fs::path path;
  std::vector<std::string> lines;
  std::string shared;     // may be needed by other programs' lines too, so it stays
  bool is_of_us = false;  // and goes with its last line
};

bool is_file(const fs::path& path) {
  std::error_code ignored;
  return fs::is_regular_file(path, ignored);
}

// A new user's file has not started zsh's own completion, which that of bash stands on.
constexpr const char* zsh_prelude =
    "whence compdef >/dev/null || { autoload -U compinit && compinit -i; }; "
    "autoload -U +X bashcompinit && bashcompinit";

struct completion_lines {
  std::string bash;  // zsh's too
  std::string fish;
};

completion_lines lines_for(const std::string& name) {
  std::error_code why;
  const auto path = fs::read_symlink("/proc/self/exe", why).string();
  // A path that works unquoted stays so, because uninstalling must find an older release's line.
  const bool is_plain = path.find_first_of(" \t\n'\"\\$`&|;<>()[]{}*?") == std::string::npos;
  const auto program = is_plain ? path : shell_word(path);
  // The shell parses it twice: at its start, and at each Tab.
  return {"complete -C " + (is_plain ? path : shell_word(program)) + ' ' + name,
          fmt::format("complete -f -c {} -a {}", name,
                      shell_word("(COMP_LINE=(commandline -cp) " + program + ")"))};
}

std::optional<shell_file> bash_file(const fs::path& home, const std::string& complete) {
  for (const char* name : {".bashrc", ".bash_profile", ".bash_login", ".profile"}) {
    if (is_file(home / name))
      return shell_file{home / name, {complete}, {}};
  }
  return std::nullopt;
}

std::optional<shell_file> zsh_file(const fs::path& home, const std::string& complete) {
  const fs::path own = from_environment("ZDOTDIR");
  const auto path = (!own.empty() && is_file(own / ".zshrc") ? own : home) / ".zshrc";
  if (!is_file(path))
    return std::nullopt;
  return shell_file{path, {complete}, zsh_prelude};
}

// Fish has a file a program.
std::optional<shell_file> fish_file(const fs::path& home, const std::string& complete,
                                    const std::string& program) {
  const fs::path own = from_environment("XDG_CONFIG_HOME");
  const auto folder = (own.empty() ? home / ".config" : own) / "fish";
  std::error_code ignored;
  if (!fs::is_directory(folder, ignored))
    return std::nullopt;
  return shell_file{folder / "completions" / (program + ".fish"), {complete}, {}, true};
}

std::vector<std::string> lines_of(const fs::path& path) {
  std::vector<std::string> lines;
  std::ifstream in(path);
  for (std::string line; std::getline(in, line);)
    lines.push_back(std::move(line));
  return lines;
}

// Whole or not at all: it is the user's. A link stays one.
bool write_lines(const fs::path& path, const std::vector<std::string>& lines) {
  std::error_code why;
  fs::create_directories(path.parent_path(), why);
  const auto real = fs::weakly_canonical(path, why);
  const fs::path next = real.string() + ".troupe-new";
  std::ofstream out(next);
  for (const auto& line : lines)
    out << line << '\n';
  out.close();
  if (out && is_file(real))
    fs::permissions(next, fs::status(real, why).permissions(), why);
  if (out && !why)
    fs::rename(next, real, why);
  if (out && !why)
    return true;
  fs::remove(next, why);
  return false;
}

bool add_lines(const shell_file& to) {
  auto lines = lines_of(to.path);
  const auto before = lines.size();
  const auto add = [&lines](const std::string& line) {
    if (!line.empty() && std::find(lines.begin(), lines.end(), line) == lines.end())
      lines.push_back(line);
  };
  add(to.shared);
  for (const auto& line : to.lines)
    add(line);
  return lines.size() == before || write_lines(to.path, lines);
}

bool remove_lines(const shell_file& from) {
  auto lines = lines_of(from.path);
  const auto before = lines.size();
  for (const auto& line : from.lines)
    lines.erase(std::remove(lines.begin(), lines.end(), line), lines.end());
  if (lines.size() == before)
    return true;
  std::error_code why;
  return from.is_of_us && lines.empty() ? fs::remove(from.path, why)
                                        : write_lines(from.path, lines);
}

int for_every_shell(const terminal& with, bool (*change)(const shell_file&),
                    std::string_view done) {
  const fs::path home = from_environment("HOME");
  const auto lines = lines_for(with.program);
  int shells = 0;
  int failed = 0;
  for (const auto& file : {bash_file(home, lines.bash), zsh_file(home, lines.bash),
                           fish_file(home, lines.fish, with.program)}) {
    if (!file)
      continue;
    ++shells;
    if (change(*file)) {
      with.out(fmt::format("{} {}\n", done, file->path.string()));
    } else {
      with.err(fmt::format("Could not write {}\n", file->path.string()));
      ++failed;
    }
  }
  if (shells == 0)
    with.err("Did not find any shells: there is no .bashrc, .zshrc or .config/fish\n");
  return shells == 0 || failed != 0 ? 1 : 0;
}

int print_completion(command_context& ctx) {
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto& shell = ctx.flags.rest().front();
  auto lines = lines_for(ctx.program);
  lines.bash.insert(lines.bash.find("-C"), "-o default ");  // file names are the fallback
  if (shell != "bash" && shell != "zsh" && shell != "fish")
    return ctx.fail("Error: SHELL must be bash, zsh or fish");
  if (shell == "zsh")
    ctx.out(std::string(zsh_prelude) + '\n');
  ctx.out((shell == "fish" ? lines.fish : lines.bash) + '\n');
  return 0;
}

}  // namespace

command completion_command() {
  return {"completion",
          "Print the commands that set up shell completion",
          syntax::strict("SHELL"),
          "Prints the commands that make bash, zsh or fish complete commands, options, keys, "
          "services and manual pages. `$0 -autocomplete-install` sets that up permanently.",
          "$0 completion bash > completion.bash && source completion.bash",
          print_completion};
}

int set_up_completion(const terminal& with) {
  return for_every_shell(with, add_lines, "Installed shell completion for new shells in");
}

int take_completion_away(const terminal& with) {
  return for_every_shell(with, remove_lines, "Removed shell completion from");
}

}  // namespace troupe::gateway::cli
