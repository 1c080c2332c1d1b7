#include "bench/gossip_scale/report/report_options.hpp"

#include <algorithm>
#include <cmath>
#include <thread>

#include <fmt/core.h>

#include "bench/gossip_scale/number_flag.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gossip_scale {

messages::result<report_options> parse_report_options(const std::vector<std::string>& args) {
  const auto refuse = [](const std::string& why) {
    return messages::failure{messages::errc::bad_request, why};
  };
  report_options made;
  made.cores = std::max(1U, std::thread::hardware_concurrency());
  std::uint64_t members = 128;
  std::string loss_text = "0.01";
  std::string effort_text = "1";
  messages::go_flags flags;
  flags.add("members", &members, "pool size, 3 to 100000")
      .add("loss", &loss_text, "fraction of packets lost, 0 to 0.3; 5 % is 0.05")
      .add("output", &made.output, "write the page to this file")
      .add("effort", &effort_text,
           "multiplies the number of runs, 0.01 to 100; more give tighter bounds")
      .add("seed", &made.seed, "seed of the first run")
      .add("cores", &made.cores, "parallel runs");
  const auto parsed = flags.parse(args);
  if (flags.help_requested()) {
    made.help =
        "Usage: gossip_scale report [options]\n\nCompares Consul's defaults, SWIM, Lifeguard and "
        "troupe for one pool, and writes\nan HTML page.\n\n" +
        flags.usage();
    return made;
  }
  if (!parsed)
    return parsed.error();
  if (!flags.rest().empty())
    return refuse("unexpected argument \"" + flags.rest().front() + "\"; see -help");
  if (members < 3 || members > 100'000)
    return refuse("-members must be from 3 to 100000");
  if (made.cores < 1 || made.cores > 1024)
    return refuse("-cores must be from 1 to 1024");
  if (made.output.empty())
    return refuse("-output must name a file");
  const auto loss = number_of("loss", loss_text, 0, 0.3);
  if (!loss)
    return refuse(loss.error().detail + "; 5 % is 0.05");
  const auto effort = number_of("effort", effort_text, 0.01, 100);
  if (!effort)
    return effort.error();
  made.members = static_cast<std::uint32_t>(members);
  made.loss = std::abs(*loss);  // not -0
  made.effort = *effort;
  return made;
}

std::string reproducing_flags(const report_options& options) {
  return fmt::format("-members {} -loss {} -seed {}{}", options.members, options.loss, options.seed,
                     options.effort == 1 ? "" : fmt::format(" -effort {}", options.effort));
}

}  // namespace troupe::gossip_scale
