// Which threads ran when: what each has run since the last look, in the form that trace viewers
// (Perfetto, chrome://tracing) draw.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace troupe::actors::profiles {

class thread_trace {
 public:
  // The first time only notes where everybody is.
  void look(std::chrono::nanoseconds now);
  std::string text() const;

 private:
  struct thread {
    std::string name;
    std::uint64_t ran_ns = 0;
  };
  std::map<int, thread> threads_;
  std::chrono::nanoseconds last_{0};
  std::string events_;
};

}  // namespace troupe::actors::profiles
