#include "deploy/agent/config/agent_files.hpp"

#include <algorithm>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>

#include "actors/system/text_file.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/hcl/field_names.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

namespace fs = std::filesystem;
namespace hcl = messages::hcl;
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

result<config_source> read_config_file(const std::string& path, const std::string& format) {
  const auto text =
      actors::read_text_file(path, {.bytes_max = messages::limits::config_file_bytes_max});
  if (std::error_code failed;
      !text && fs::file_size(path, failed) > messages::limits::config_file_bytes_max && !failed)
    messages::limit_reached<"config_file_bytes_max">();
  if (!text && text.error().code == errc::io)
    return cannot_open(path, text.error().detail);
  if (!text)
    return text.error();
  const bool json = format.empty() ? ending_of(path) == ".json" : format == "json";
  return config_source{path, *text, json};
}

// Lists that restrict access are enforced or refused, never dropped.
bool may_drop_lists(std::string_view key) {
  constexpr std::string_view protective[] = {"acl",
                                             "audit",
                                             "auto_config",
                                             "config_entries",
                                             "external_checks",
                                             "http_config",
                                             "limits",
                                             "serf_lan_allowed_cidrs",
                                             "serf_wan_allowed_cidrs",
                                             "tls",
                                             "ui_config"};
  return std::ranges::none_of(protective,
                              [&](auto each) { return hcl::plain(each) == hcl::plain(key); });
}

// Text after a padded anchor may hold any setting, so it is content only if it is not HCL.
hcl::parse_options legacy_syntax(const std::string& text) {
  return {.padding = hcl::parse_hcl(text, {}) ? hcl::anchor_padding::ignored
                                              : hcl::anchor_padding::literal,
          .replaces_lists = may_drop_lists};
}

bool differs_in_legacy_syntax(const config_source& source) {
  if (source.is_json)
    return false;
  const auto legacy = hcl::parse_hcl(source.text, legacy_syntax(source.text));
  const auto current = hcl::parse_hcl(source.text, {});
  return legacy && !(current && hcl::same_value(*legacy, *current));
}

// The sources named in `legacy` are read in the legacy syntax.
result<Config> merge_sources(const config_sources& sources, const hcl::secret_reader& read,
                             const std::set<std::string>& legacy,
                             std::vector<std::string>& warnings) {
  Config merged;
  for (const auto& [name, text, is_json] : sources) {
    hcl::findings found;
    auto options = legacy.contains(name) ? legacy_syntax(text) : hcl::parse_options{};
    options.found = &found;
    const auto parsed = hcl::parse_config_text(name, text, is_json, read, options);
    if (!parsed)
      return parsed.error();
    merged.MergeFrom(*parsed);
    for (const auto& repeat : found.repeats)
      warnings.push_back(name + ": " + repeat + "; only one of the values is used");
    for (const auto& warning : found.warnings)
      warnings.push_back(name + ": " + warning);
  }
  return merged;
}

// The files of a directory that are configuration, by name. Subdirectories are not looked into.
result<std::vector<std::string>> files_of(const fs::path& directory, const std::string& format) {
  std::vector<std::string> files;
  std::error_code why;
  fs::directory_iterator entry(directory, why);
  for (; !why && entry != fs::directory_iterator(); entry.increment(why)) {
    std::error_code ignored;
    // Emacs locks a file that is being edited with a dangling symlink of such a name.
    if (entry->path().filename().string().starts_with(".#") && !fs::exists(entry->path(), ignored))
      continue;
    if (!entry->is_directory(ignored) && has_format(entry->path(), format))
      files.push_back(entry->path().string());
    if (files.size() > messages::limits::config_files_max) {
      messages::limit_reached<"config_files_max">();
      return failure{errc::bad_request, directory.string() + " has more than " +
                                            std::to_string(messages::limits::config_files_max) +
                                            " files"};
    }
  }
  if (why)
    return cannot_open(directory.string(), why.message());
  std::sort(files.begin(), files.end());
  return files;
}

// Follows symlinks. The change time catches a copy that preserves the modification time.
std::string file_stamp(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0 || !S_ISREG(found.st_mode))
    return {};
  return fmt::format("{} {} {}.{} {}.{}", found.st_ino, found.st_size, found.st_mtim.tv_sec,
                     found.st_mtim.tv_nsec, found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
}

std::string path_stamp(const std::string& path, bool any_extension) {
  std::error_code ignored;
  if (!fs::is_directory(path, ignored))
    return file_stamp(path);
  const auto files = files_of(path, any_extension ? "any" : "");
  if (!files)
    return files.error().detail;
  std::string stamp = "directory";
  for (const auto& file : *files)
    stamp += "\n" + file + " " + file_stamp(file);
  return stamp;
}

}  // namespace

void watch_file(watched_files& inputs, const std::string& path, bool any_extension) {
  if (path.empty())
    return;
  // A configuration directory may also be the ca_path.
  const auto known = inputs.find(path);
  if (known == inputs.end() || (any_extension && !known->second.any_extension))
    inputs[path] = {any_extension, path_stamp(path, any_extension)};
}

void watch_tls_files(watched_files& inputs, const tls_options& tls) {
  for (const auto* each : {&tls.internal, &tls.https, &tls.dns, &tls.grpc}) {
    for (const auto* path : {&each->ca_file, &each->ca_path, &each->cert_file, &each->key_file})
      watch_file(inputs, *path);
  }
}

watched_files restamped(watched_files inputs) {
  for (auto& [path, file] : inputs)
    file.stamp = path_stamp(path, file.any_extension);
  return inputs;
}

bool have_same_stamps(const watched_files& a, const watched_files& b) {
  return std::ranges::equal(a, b, [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.stamp == other.second.stamp;
  });
}

result<Config> load_config_paths(const std::vector<std::string>& paths, const std::string& format,
                                 std::vector<std::string>& skipped) {
  const auto sources = read_config_files(paths, format, skipped);
  if (!sources)
    return sources.error();
  return merge_sources(*sources, hcl::skip_secret, {}, skipped);
}

result<config_sources> read_config_files(const std::vector<std::string>& paths,
                                         const std::string& format,
                                         std::vector<std::string>& skipped) {
  if (!format.empty() && format != "hcl" && format != "json")
    return failure{errc::bad_request, "-config-format must be either 'hcl' or 'json'"};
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
  config_sources sources;
  for (const auto& file : files) {
    auto source = read_config_file(file, format);
    if (!source)
      return source.error();
    sources.push_back(*std::move(source));
  }
  return sources;
}

result<agent_config> build_from_sources(const config_sources& sources,
                                        const hcl::secret_reader& read,
                                        const config_builder& build) {
  std::set<std::string> ambiguous;
  for (const auto& source : sources) {
    if (differs_in_legacy_syntax(source))
      ambiguous.insert(source.name);
  }
  const auto attempt = [&](const std::set<std::string>& legacy) -> result<agent_config> {
    std::vector<std::string> warnings;
    auto given = merge_sources(sources, read, legacy, warnings);
    auto config = given ? build(*std::move(given)) : given.error();
    if (!config)
      return config;
    if (const auto valid = ambiguous.empty() ? result<void>() : preflight_lists(*config); !valid)
      return valid.error();
    config->warnings.insert(config->warnings.begin(), warnings.begin(), warnings.end());
    return config;
  };
  auto complete = attempt({});
  if (complete || ambiguous.empty())
    return complete;
  auto partial = attempt(ambiguous);
  if (!partial)
    return complete;
  partial->tolerated_error = complete.error().detail;
  partial->warnings.push_back(
      fmt::format("{}: read as in release 0.11, which drops parts such as repeated lists, because "
                  "the complete configuration is invalid: {}",
                  fmt::join(ambiguous, ", "), complete.error().detail));
  return partial;
}

}  // namespace troupe::agent
