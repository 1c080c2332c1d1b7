#include "actors/system/open_files.hpp"

#include <optional>

namespace troupe::actors {

namespace {

rlimit present() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  return files;
}

std::optional<rlimit> at_start;

}  // namespace

void allow_many_files() {
  auto files = present();
  at_start = files;
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

rlimit files_of_programs() {
  return at_start ? *at_start : present();
}

}  // namespace troupe::actors
