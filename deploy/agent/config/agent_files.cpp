#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "actors/runtime/text_file.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;

// ".json", whatever its case.
std::string ending_of(const fs::path& path) {
  return messages::folded(path.extension().string());
}

bool has_format(const fs::path& path, const std::string& format) {
  return !format.empty() || ending_of(path) == ".hcl" || ending_of(path) == ".json";
}

failure cannot_open(const std::string& path, const std::string& why) {
  return {errc::bad_request, "config: Open failed on " + path + ". " + why};
}

result<Config> load_file(const std::string& path, const std::string& format) {
  const auto text =
      actors::read_text_file(path, {.bytes_max = messages::limits::config_file_bytes_max});
  if (!text && text.error().code == errc::io)
    return cannot_open(path, text.error().detail);
  if (!text)
    return text.error();
  const bool json = format.empty() ? ending_of(path) == ".json" : format == "json";
  return messages::hcl::parse_config_text(path, *text, json);
}

// The files of a directory that are configuration, by name. Subdirectories are not looked into.
result<std::vector<std::string>> files_of(const fs::path& directory, const std::string& format) {
  std::vector<std::string> files;
  std::error_code why;
  fs::directory_iterator entry(directory, why);
  for (; !why && entry != fs::directory_iterator(); entry.increment(why)) {
    std::error_code ignored;
    if (!entry->is_directory(ignored) && has_format(entry->path(), format))
      files.push_back(entry->path().string());
    if (files.size() > messages::limits::config_files_max)
      return failure{errc::bad_request, directory.string() + " has more than " +
                                            std::to_string(messages::limits::config_files_max) +
                                            " files"};
  }
  if (why)
    return cannot_open(directory.string(), why.message());
  std::sort(files.begin(), files.end());
  return files;
}

}  // namespace

result<Config> load_config_paths(const std::vector<std::string>& paths, const std::string& format,
                                 std::vector<std::string>& skipped) {
  std::vector<std::string> files;
  for (const auto& path : paths) {
    std::error_code why;
    if (fs::is_directory(path, why)) {
      auto inside = files_of(path, format);
      if (!inside)
        return inside.error();
      files.insert(files.end(), inside->begin(), inside->end());
    } else if (!fs::exists(path, why)) {
      return cannot_open(path, "open " + path + ": no such file or directory");
    } else if (has_format(path, format)) {
      files.push_back(path);
    } else {
      skipped.push_back("skipping file " + path +
                        ", extension must be .hcl or .json, or config format must be set");
    }
  }
  Config merged;
  for (const auto& file : files) {
    const auto parsed = load_file(file, format);
    if (!parsed)
      return parsed.error();
    merged.MergeFrom(*parsed);
  }
  return merged;
}

}  // namespace troupe::agent
