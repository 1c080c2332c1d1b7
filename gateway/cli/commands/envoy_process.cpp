#include "gateway/cli/commands/envoy_process.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/environment.hpp"
#include "gateway/grpc/envoy_versions.hpp"

namespace troupe::gateway::cli {

namespace {

// From "envoy  version: HASH/1.40.2/Clean/RELEASE/BoringSSL".
std::optional<int> envoy_minor_version(const std::string& text) {
  constexpr std::string_view major = "/1.";
  const auto at = text.find(major, text.find("version:"));
  int minor = 0;
  if (at == std::string::npos ||
      std::from_chars(text.data() + at + major.size(), text.data() + text.size(), minor).ec !=
          std::errc())
    return std::nullopt;
  return minor;
}

bool configures_hot_restart(const std::string& argument) {
  constexpr std::array<std::string_view, 5> options{"--restart-epoch", "--hot-restart-version",
                                                    "--drain-time-s", "--parent-shutdown-time-s",
                                                    "--disable-hot-restart"};
  return std::ranges::find(options, argument.substr(0, argument.find_first_of("= "))) !=
         options.end();
}

}  // namespace

messages::result<std::string> find_envoy(const envoy_flags& given) {
  using messages::errc;
  auto binary = given.envoy_binary.empty() ? "envoy" : given.envoy_binary;
  if (binary.find('/') == std::string::npos) {
    auto found = find_program(binary, from_environment("PATH"));
    if (found.empty())
      return messages::failure{
          errc::not_found,
          fmt::format("Couldn't find {} in PATH. Install Envoy, or set -envoy-binary.", binary)};
    binary = std::move(found);
  }
  if (given.ignore_compatibility)
    return binary;
  const auto output = program_output({binary, "--version"});
  if (!output)
    return messages::failure{errc::io, "Couldn't get Envoy's version: " + output.error().detail};
  const auto minor = envoy_minor_version(*output);
  const int oldest_envoy_minor =
      envoy_minor_version(fmt::format("version: /{}", grpc::envoy_versions.back())).value_or(0);
  if (minor && *minor >= oldest_envoy_minor)
    return binary;
  return messages::failure{
      errc::failed,
      fmt::format("Envoy 1.{} or later is required, but {} reports {}. To run it anyway, set "
                  "-ignore-envoy-compatibility.",
                  oldest_envoy_minor, binary,
                  minor ? fmt::format("1.{}", *minor) : "no known version")};
}

messages::failure exec_envoy(const std::string& binary, const std::string& bootstrap,
                             const std::vector<std::string>& arguments) {
  const auto file = inherited_memory_file(bootstrap);
  if (!file)
    return file.error();
  std::vector<std::string> words{binary, "--config-path", fmt::format("/dev/fd/{}", *file)};
  // With hot restart, two Envoys on one host would claim the same shared memory.
  if (std::ranges::none_of(arguments, configures_hot_restart))
    words.emplace_back("--disable-hot-restart");
  // A denied caller keeps its open connections this long. Envoy's default is 10 minutes.
  if (std::ranges::none_of(arguments,
                           [](const auto& each) { return each.starts_with("--drain-time-s"); }))
    words.insert(words.end(), {"--drain-time-s", "30"});
  words.insert(words.end(), arguments.begin(), arguments.end());
  return replace_process(words);
}

}  // namespace troupe::gateway::cli
