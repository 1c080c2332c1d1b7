#include "actors/telemetry/profiles/thread_trace.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "actors/telemetry/profiles/process_facts.hpp"

namespace troupe::actors::profiles {

void thread_trace::look(std::chrono::nanoseconds now) {
  constexpr std::uint64_t worth_telling_ns = 10'000;
  for (auto& each : all_threads()) {
    const auto known = threads_.find(each.id);
    const auto before = known == threads_.end() ? 0 : known->second.ran_ns;
    const auto ran = each.ran_ns - std::min(before, each.ran_ns);
    if (last_.count() != 0 && ran >= worth_telling_ns)
      events_ += fmt::format(
          R"(,{{"name":"ran","ph":"X","pid":1,"tid":{},"ts":{:.3f},"dur":{:.3f}}})", each.id,
          static_cast<double>(last_.count()) / 1e3, static_cast<double>(ran) / 1e3);
    threads_[each.id] = {std::move(each.name), each.ran_ns};
  }
  last_ = now;
}

// A thread's name is of this program, and so plain.
std::string thread_trace::text() const {
  std::string names;
  for (const auto& [id, each] : threads_)
    names +=
        fmt::format(R"(,{{"name":"thread_name","ph":"M","pid":1,"tid":{},"args":{{"name":"{}"}}}})",
                    id, each.name);
  return R"({"traceEvents":[{"name":"process_name","ph":"M","pid":1,"args":{"name":"troupe"}})" +
         names + events_ + "]}\n";
}

}  // namespace troupe::actors::profiles
