#include "bench/fleet/turnover.hpp"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "bench/fleet/mock_pool.hpp"
#include "bench/support/dns_load.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

turnover::turnover(hosts& agents, fleet_size size)
    : hosts_(agents), size_(size), next_number_(size.agents) {
  for (int number = 0; number < size.agents; ++number)
    running_.insert(number);
}

bool turnover::replace(int count, std::chrono::duration<double> period) {
  const auto began = clock::now();
  const int first_new = next_number_;
  for (int n = 0; n < count || !waits_.empty() || clock::now() < began + period;) {
    const auto oldest = *running_.begin();
    const bool has_started = oldest < first_new || waits_.empty();
    if (n < count && clock::now() >= began + n * period / count && has_started) {
      stop(oldest, n++ % 2 == 0, [] {});
      start(next_number_++);
    } else if (!poll()) {
      return false;
    }
  }
  return true;
}

bool turnover::reboot_all(std::size_t at_a_time) {
  std::vector<int> remaining(running_.rbegin(), running_.rend());
  while (!remaining.empty() || !waits_.empty()) {
    for (; !remaining.empty() && waits_.size() < at_a_time; remaining.pop_back())
      reboot(remaining.back());
    if (!poll())
      return false;
  }
  return true;
}

void turnover::reboot(int number) {
  stop(number, true, [this, number] {
    waits_.push_back(
        {[this, number] { return hosts_.has_exited(number); }, [this, number] { start(number); }});
  });
}

void turnover::start(int number) {
  running_.insert(number);
  await_dns(number, "start", [] {});
  hosts_.start(number);
}

void turnover::stop(int number, bool leaves, handler then) {
  running_.erase(number);
  await_dns(number, leaves ? "leave" : "death", std::move(then));
  if (leaves)
    hosts_.leave(number);
  else
    hosts_.kill(number);
}

void turnover::await_dns(int number, const char* event, handler then) {
  waits_.push_back({[this, number] { return is_right_in_dns(number); },
                    [this, event, began = clock::now(), then = std::move(then)] {
                      times_[event].push_back(ms_since(began) / 1e3);
                      then();
                    }});
}

// A host's first instance has the host's name as a tag.
bool turnover::is_right_in_dns(int number) const {
  const auto name = identity_of_host(number).name + "." +
                    size_.service_of(number * size_.instances) + ".service.consul";
  return has_dns_records(dns_port_, name) == running_.contains(number);
}

// The pause keeps the lookups below 500 a second.
bool turnover::poll() {
  let_pass(std::chrono::milliseconds(2) * std::max<std::size_t>(10, waits_.size()));
  for (auto each = waits_.begin(); each != waits_.end();) {
    if (each->is_over()) {
      each->then();
      each = waits_.erase(each);
    } else if (clock::now() > (each++)->began + step_timeout) {
      return false;
    }
  }
  return true;
}

void turnover::print_times() {
  for (auto& [event, times] : std::exchange(times_, {})) {
    std::ranges::sort(times);
    std::printf("  %s to DNS, %zu hosts: p50 %.2f s, p99 %.2f s, last %.2f s\n", event.c_str(),
                times.size(), times[times.size() / 2], times[times.size() * 99 / 100],
                times.back());
  }
}

int turnover::wrong_in_dns() const {
  int wrong = 0;
  for (int number = 0; number < next_number_; ++number)
    wrong += is_right_in_dns(number) ? 0 : 1;
  return wrong;
}

}  // namespace troupe::bench
