#include "actors/runtime/isolation.hpp"

#include <array>
#include <new>
#include <sstream>
#include <string>
#include <typeinfo>

#include "actors/system/crash/crash_handler.hpp"
#include "actors/system/crash/symbols.hpp"
#include "actors/system/crash/thread_stacks.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

namespace {

// In the order of fault_area.
constexpr std::array fault_area_names{"http", "http2", "grpc",    "xds",  "dns",
                                      "read", "rpc",   "peering", "proxy"};

counter_metric& exceptions_in(const char* area) {
  return process_metrics().counter(
      {"runtime.exceptions", {{"area", area}}},
      "Unexpected exceptions that failed a request or connection. Each is a bug.");
}

}  // namespace

void report_exception(fault_area area, std::string_view activity, const std::exception& thrown) {
  if (dynamic_cast<const std::bad_alloc*>(&thrown) != nullptr)
    std::terminate();
  static std::array<log_limit, fault_area_names.size()> lines;
  const auto index = static_cast<std::size_t>(area);
  const auto* name = fault_area_names.at(index);
  exceptions_in(name).add();
  if (!lines.at(index).may_tell())
    return;
  // Not what(): a library may quote its input there.
  log::error("{}: unexpected exception {} in {}; please report this bug", name,
             crash::demangled(typeid(thrown).name()).view(), activity);
  if (crash::recorded_throw().depth == 0)
    return;
  std::istringstream frames(crash::stack_text(crash::recorded_throw(), "  "));
  for (std::string frame; std::getline(frames, frame);)
    log::error("{}: {}", name, frame);
}

void register_exception_metrics() {
  for (const auto* area : fault_area_names)
    exceptions_in(area);
}

}  // namespace troupe::actors
