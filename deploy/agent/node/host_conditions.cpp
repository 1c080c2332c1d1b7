#include "deploy/agent/node/host_conditions.hpp"

#include <climits>

#include <fmt/core.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/statvfs.h>

#include "actors/agent/condition_kinds.hpp"

namespace troupe::agent {

namespace {

// Empty: it has enough.
std::string disk_shortage(const std::filesystem::path& directory) {
  constexpr std::uint64_t ample_bytes = std::uint64_t{1} << 30U;
  constexpr std::uint64_t ample_inodes = 1000;
  struct statvfs disk {};
  if (::statvfs(directory.c_str(), &disk) != 0)
    return "Its data directory cannot be examined";
  if (10 * disk.f_bavail < disk.f_blocks && disk.f_bavail * disk.f_frsize < ample_bytes)
    return "Less than 10% and 1 GiB are free";
  return 10 * disk.f_favail < disk.f_files && disk.f_favail < ample_inodes
             ? "Less than 10% and 1,000 of its inodes are free"
             : "";
}

// Samples them: a count would take long with many connections, and need a descriptor itself.
bool uses_most_descriptors(rlim_t limit) {
  std::vector<pollfd> samples(std::min<rlim_t>(limit, 100));
  for (std::size_t i = 0; i < samples.size(); ++i)
    samples[i].fd = static_cast<int>(i * std::min<rlim_t>(limit, INT_MAX) / samples.size());
  return ::poll(samples.data(), samples.size(), 0) >= 0 &&
         5 * std::ranges::count(samples, POLLNVAL, &pollfd::revents) < std::ssize(samples);
}

}  // namespace

std::vector<actors::condition> host_conditions(const std::string& node,
                                               const std::filesystem::path& data_dir,
                                               const std::filesystem::path& damaged) {
  std::vector<actors::condition> found;
  if (rlimit files{};
      ::getrlimit(RLIMIT_NOFILE, &files) == 0 && uses_most_descriptors(files.rlim_cur))
    found.push_back({.kind = actors::condition_kinds::file_descriptors,
                     .title = "The agent on {node} is running out of file descriptors",
                     .cause = fmt::format("More than 80% of {} are in use", files.rlim_cur)});
  if (data_dir.empty())
    return found;
  if (auto shortage = disk_shortage(data_dir); !shortage.empty())
    found.push_back({.kind = actors::condition_kinds::disk_low,
                     .title = "The disk of {node} is nearly full",
                     .cause = std::move(shortage),
                     .caused_by = {actors::problem_id("disk_full", node)}});
  if (std::error_code error; !std::filesystem::is_empty(damaged, error) && !error)
    found.push_back({.kind = actors::condition_kinds::damaged_data,
                     .title = "Server {node} has set data aside"});
  return found;
}

}  // namespace troupe::agent
