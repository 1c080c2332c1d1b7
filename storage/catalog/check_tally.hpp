// How many checks are in which state.
#pragma once

#include <string_view>

namespace troupe::storage {

struct check_tally {
  int passing = 0;
  int warning = 0;
  int critical = 0;

  void add(std::string_view status) {
    if (status == "critical")
      ++critical;
    else if (status == "warning")
      ++warning;
    else
      ++passing;
  }
  std::string_view worst() const {
    if (critical > 0)
      return "critical";
    return warning > 0 ? "warning" : "passing";
  }
  check_tally& operator+=(const check_tally& other) {
    passing += other.passing;
    warning += other.warning;
    critical += other.critical;
    return *this;
  }
};

}  // namespace troupe::storage
