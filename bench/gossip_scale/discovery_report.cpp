#include "bench/gossip_scale/discovery_report.hpp"

#include <fmt/core.h>

#include "bench/gossip_scale/percentile_cells.hpp"
#include "bench/gossip_scale/svg_plot.hpp"
#include "bench/gossip_scale/write_file.hpp"

namespace troupe::gossip_scale {

double sent_bytes_per_second(const figures& sum, std::uint32_t members) {
  constexpr std::uint64_t header_bytes = 29 + 8 + 20;
  const auto& sent = sum.total;
  return static_cast<double>(sent.packet_bytes_sent + sent.packets_sent * header_bytes +
                             sent.stream_bytes + sent.report_bytes) /
         sum.virtual_s / members;
}

void print_discovery_table(const std::vector<detector_report>& detectors) {
  constexpr auto format = "{:<16} {:>7} {:>8} {:>8} {:>11} {:>7} {:>9} {:>9} {:>8}\n";
  fmt::print("\n{:>42} {:>39}\n", "out of discovery", "healthy nodes out");
  fmt::print(format, "detector", "members", "p50", "p99", "of faults", "changes", "node-s", "%",
             "bytes/s");
  percentile_cells times;
  for (const auto& [name, pools] : detectors) {
    for (const auto& pool : pools) {
      const auto& seen = pool.sum.discovery;
      fmt::print(format, name, pool.members, times.cell(seen.exclusion_s, 50),
                 times.cell(seen.exclusion_s, 99),
                 fmt::format("{}/{}", seen.exclusion_s.size(), seen.faults), seen.changes,
                 fmt::format("{:.1f}", seen.wrongly_excluded_node_s),
                 fmt::format("{:.5f}", seen.wrongly_excluded_percent()),
                 fmt::format("{:.0f}", sent_bytes_per_second(pool.sum, pool.members)));
    }
  }
  fmt::print("{}", times.footnote());
}

bool write_discovery_plots(const std::string& folder,
                           const std::vector<detector_report>& detectors) {
  const bool has_one_size = detectors.back().pools.size() == 1;
  std::vector<curve> distributions;
  std::vector<times_by_size> times;
  std::vector<bar> errors;
  std::vector<bar> bandwidths;
  for (const auto& [name, pools] : detectors) {
    auto& line = times.emplace_back(times_by_size{name, {}});
    for (const auto& pool : pools) {
      const auto& seen = pool.sum.discovery;
      if (has_one_size)
        distributions.push_back(distribution_of(name, seen.exclusion_s));
      line.sizes.emplace_back(pool.members, seen.exclusion_s);
      const auto label = fmt::format("{}, {}", name, pool.members);
      errors.push_back({label, seen.wrongly_excluded_node_s});
      bandwidths.push_back({label, sent_bytes_per_second(pool.sum, pool.members)});
    }
  }
  const std::string title = "Time until a faulty node leaves discovery";
  return write_file(folder, "exclusion_time.svg",
                    has_one_size ? line_plot(title, "seconds", "% of exclusions", distributions)
                                 : times_by_size_plot(title, times)) &&
         write_file(folder, "exclusion_errors.svg",
                    bar_plot("Healthy nodes out of discovery, node-seconds", errors)) &&
         write_file(folder, "exclusion_bandwidth.svg",
                    bar_plot("Bytes per member-second", bandwidths));
}

}  // namespace troupe::gossip_scale
