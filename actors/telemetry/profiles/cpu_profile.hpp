// Which code runs: where a thread is, a hundred times in each second of CPU, in the form that pprof
// reads together with the program. One at a time.
#pragma once

#include <memory>
#include <string>

namespace troupe::actors::profiles {

// To be called before there are other threads. SIGPROF asks nothing of this program from then on.
void take_over_profiling_signal();

class cpu_profile {
 public:
  // Null: another one is being taken.
  static std::unique_ptr<cpu_profile> begin();
  cpu_profile(const cpu_profile&) = delete;
  cpu_profile& operator=(const cpu_profile&) = delete;
  ~cpu_profile();

  // What was seen until now.
  std::string text() const;

 private:
  cpu_profile() = default;
};

}  // namespace troupe::actors::profiles
