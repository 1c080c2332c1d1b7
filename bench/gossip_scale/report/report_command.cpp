#include "bench/gossip_scale/report/report_command.hpp"

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>

#include <fmt/core.h>
#include <unistd.h>

#include "bench/gossip_scale/report/report_page.hpp"

namespace troupe::gossip_scale {

namespace {

std::error_code last_error() {
  return {errno, std::generic_category()};
}

// Creates nothing, so that an interrupted run leaves no empty page and keeps an earlier one.
std::error_code why_unwritable(const std::filesystem::path& file) {
  std::error_code ignored;
  if (std::filesystem::is_directory(file, ignored))
    return std::make_error_code(std::errc::is_a_directory);
  if (::access(file.c_str(), W_OK) == 0)
    return {};
  if (errno != ENOENT)
    return last_error();
  const auto folder = file.parent_path() / ".";
  return ::access(folder.c_str(), W_OK) == 0 ? std::error_code{} : last_error();
}

int cannot_write(int status, const std::string& file, std::error_code why) {
  fmt::print(stderr, "cannot write {}: {}\n", file, why.message());
  return status;
}

}  // namespace

int report_command(const std::vector<std::string>& args, const std::atomic<bool>& stop) {
  const auto options = parse_report_options(args);
  if (!options) {
    fmt::print(stderr, "{}\n", options.error().detail);
    return 2;
  }
  if (!options->help.empty()) {
    fmt::print("{}", options->help);
    return 0;
  }
  if (const auto why = why_unwritable(options->output))
    return cannot_write(2, options->output, why);
  const auto detectors = run_comparison(*options, stop);
  if (!detectors) {
    fmt::print(stderr, "interrupted; no report was written\n");
    return 1;
  }
  std::ofstream out{options->output};
  out << report_page(*options, *detectors);
  out.close();
  if (!out)
    return cannot_write(1, options->output, last_error());
  fmt::print("{}\nWrote {}\n", report_answer(*options, *detectors), options->output);
  return 0;
}

}  // namespace troupe::gossip_scale
