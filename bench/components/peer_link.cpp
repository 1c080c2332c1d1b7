// Requests to another node over a link, beside the same requests within one process: how many a
// second and how long each takes. The other node is a process of its own on loopback.
//
//   peer_link [seconds]
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/kv_shard/requests.hpp"
#include "bench/support/child_process.hpp"
#include "bench/support/link_node.hpp"
#include "bench/support/usage.hpp"

namespace troupe::bench {
namespace {

namespace m = messages;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

// Answers a KvGet with an entry whose value is as long as the key.
caf::behavior echo() {
  return {[](const m::KvGet& get) {
    m::KvEntries entries;
    entries.add_entries()->set_value(get.key());
    return entries;
  }};
}

struct outcome {
  std::uint64_t answers = 0;
  std::uint64_t errors = 0;
  std::vector<double> microseconds;
};

struct load {
  caf::actor target;
  std::size_t in_flight;
  std::string key;
  clock::time_point end;
  std::promise<outcome> result;
};

struct client_state {
  std::shared_ptr<load> work;
  outcome so_far;
  std::size_t open = 0;
};

void ask(caf::stateful_actor<client_state>* self) {
  auto& state = self->state;
  const auto begun = clock::now();
  if (begun > state.work->end) {
    if (state.open == 0)
      state.work->result.set_value(std::move(state.so_far));
    return;
  }
  ++state.open;
  m::KvGet get;
  get.set_key(state.work->key);
  self->request(state.work->target, caf::infinite, std::move(get))
      .then(
          [self, begun](const m::KvEntries&) {
            const std::chrono::duration<double, std::micro> took = clock::now() - begun;
            self->state.so_far.microseconds.push_back(took.count());
            ++self->state.so_far.answers;
            --self->state.open;
            ask(self);
          },
          [self](const caf::error&) {
            ++self->state.so_far.errors;
            --self->state.open;
            ask(self);
          });
}

caf::behavior client(caf::stateful_actor<client_state>* self, const std::shared_ptr<load>& work) {
  self->state.work = work;
  for (std::size_t i = 0; i < work->in_flight; ++i)
    ask(self);
  return {[](caf::ok_atom) {}};
}

void measure(link_node& here, const char* what, const caf::actor& target, std::size_t in_flight,
             std::size_t bytes, std::chrono::seconds time) {
  auto work = std::make_shared<load>();
  work->target = target;
  work->in_flight = in_flight;
  work->key = std::string(bytes, 'k');
  work->end = clock::now() + time;
  auto result = work->result.get_future();
  const caf::actor one = here.system().spawn(client, work);
  auto got = result.get();
  caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
  std::ranges::sort(got.microseconds);
  const auto at = [&](double share) {
    return got.microseconds.empty()
               ? 0.0
               : got.microseconds[static_cast<std::size_t>(
                     share * static_cast<double>(got.microseconds.size() - 1))];
  };
  std::printf(
      "%-12s %5zu bytes, %4zu in flight: %9.0f /s  p50 %7.1f us  p99 %8.1f us  errors %llu\n", what,
      bytes, in_flight, static_cast<double>(got.answers) / static_cast<double>(time.count()),
      at(0.5), at(0.99), static_cast<unsigned long long>(got.errors));
  std::fflush(stdout);
}

}  // namespace
}  // namespace troupe::bench

int main(int count, char** words) {
  troupe::bench::check_arguments(
      count, words, "n",
      "peer_link [SECONDS]\n\n"
      "Rate and latency of RPC requests, against requests within one process.\n"
      "SECONDS: of each load (default: 3).");
  using namespace troupe::bench;
  const std::chrono::seconds time{count > 1 ? std::atoi(words[1]) : 3};
  int tell[2];
  if (pipe(tell) != 0)
    return 1;
  const auto other = child::function([&] {
    link_node there("there", echo());
    const auto port = there.port();
    if (write(tell[1], &port, sizeof(port)) != sizeof(port))
      return;
    for (;;)
      pause();
  });
  std::uint16_t port = 0;
  if (read(tell[0], &port, sizeof(port)) != sizeof(port))
    return 1;
  link_node here("here", echo());
  const auto remote = here.to("there", port);
  for (const std::size_t bytes : {100, 4096}) {
    measure(here, "in process", here.own_router(), 128, bytes, time);
    measure(here, "over RPC", remote, 128, bytes, time);
    measure(here, "over RPC", remote, 1, bytes, time);
  }
  std::fflush(stdout);
  _exit(0);  // what is measured is over
}
