// Decides which request runs now, which waits and which is shed. Pure; README.md has the design.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace troupe::actors::admission {

using namespace std::chrono_literals;
using time_point = std::chrono::steady_clock::time_point;

inline constexpr auto admission_wait_max = 5s;
inline constexpr auto admission_overload_wait_max = 1s;
inline constexpr std::size_t admission_queued_bytes_max = std::size_t{16} << 20U;
inline constexpr std::size_t admission_burst_bytes_max = std::size_t{192} << 20U;  // of all queues
inline constexpr std::size_t admission_held_bytes_max = std::size_t{32} << 20U;
inline constexpr std::size_t admission_in_flight_max = 256;  // reads, and as many writes
inline constexpr std::size_t admission_in_flight_bytes_max = std::size_t{4} << 20U;

enum class request_class : std::uint8_t {
  read,
  watch,  // a blocking query or a stream
  write,
  priority,  // never waits
};

// What a request needs for its response. Each has its own lanes, so its outage delays no other.
enum class dependency : std::uint8_t { leader, any_server, agent, cache, other_datacenter };

struct arrival {
  std::string_view origin;  // a client's address, or a node's name
  std::string_view token;
  request_class kind = request_class::read;
  std::size_t bytes = 0;
  dependency needs = dependency::leader;
};

enum class verdict : std::uint8_t { run, wait, shed };

enum class shed_cause : std::uint8_t {
  waiting_time,
  queued_bytes,  // that of verdict::shed
  in_flight_bytes,
  held_bytes,
  readers,
  rpc_requests,
  rpc_responses,
};

// Per second, averaged over about ten.
struct caller_load {
  std::string origin;
  std::string token;  // the secret
  double cost = 0;    // estimated CPU time, in microseconds
  double reads = 0;
  double writes = 0;
  double bytes = 0;
  double shed = 0;
};

class admission_core {
 public:
  using request_key = std::uint64_t;  // unique among the requests that have not left
  using expired_requests = std::vector<std::pair<request_key, shed_cause>>;

  // The cores of a process share the count, which outlives them.
  explicit admission_core(std::atomic<std::size_t>& all_queued_bytes)
      : all_queued_bytes_(&all_queued_bytes) {}
  ~admission_core();
  admission_core(const admission_core&) = delete;
  admission_core& operator=(const admission_core&) = delete;

  // `workers_busy`: jobs wait for this thread's workers.
  verdict enter(request_key key, const arrival& arriving, bool workers_busy, time_point now);
  // It was answered. An unknown key is ignored. `has_failed`: the response does not show that its
  // dependency works.
  void leave(request_key key, std::size_t response_bytes, bool has_failed = false);
  // Its client is gone, and its key is free. A write in flight still takes memory, so it counts
  // until end_abandoned(ticket).
  void abandon(request_key key, std::uint64_t ticket);
  void end_abandoned(std::uint64_t ticket);
  // Frees the slots of requests that wait for something other than this thread. To be called often
  // while any request is queued.
  void release_held(bool workers_busy, time_point now);

  // While admitted reads wait for this thread, no watch or large read starts.
  void set_reads_backlogged(bool is_so) { are_reads_backlogged_ = is_so; }

  // The event loop has polled its sockets again.
  void begin_turn();
  // The next waiting request that may run.
  std::optional<request_key> next(bool workers_busy);
  // Those that have waited too long. They have left.
  expired_requests take_expired(time_point now);
  // Whether next() may find one in another turn.
  bool has_work(bool workers_busy) const;
  std::size_t waiting() const { return waiting_; }

  // To be called each second. Returns the costliest callers, and forgets idle ones.
  std::vector<caller_load> end_second(std::size_t count);
  bool is_idle() const { return callers_.empty(); }

 private:
  struct caller;
  struct lane;
  struct flow;
  using flow_order = std::multimap<double, flow*>;  // by virtual start time

  // One caller's requests of one class and dependency, first in first out.
  struct flow {
    std::list<request_key> waiting;
    bool is_of_watches = false;
    std::size_t in_flight = 0;
    double mean_cost = 0;   // of a read; 0: unknown
    std::size_t group = 0;  // of the lane in which it waits or last started
    lane* last_lane = nullptr;
    double finish = 0;             // its virtual time in that lane
    flow_order::iterator place{};  // while any waits
  };
  struct caller {
    std::map<std::pair<request_class, dependency>, flow> flows;
    std::size_t requests = 0;  // that have not left
    std::size_t queued_bytes = 0;
    caller_load this_second;
    caller_load mean;
  };
  struct lane {
    flow_order flows;
    double virtual_time = 0;
    std::size_t slots = 0;  // taken by those that started since the last release
    std::uint64_t releases = 0;
    std::size_t memory = 0;  // estimated, of all in flight
    std::size_t in_flight_bytes = 0;
    std::size_t in_flight_bytes_max = admission_in_flight_bytes_max;
    std::size_t completed_bytes = 0;  // in this second
    time_point backlogged_since{};
    bool has_progressed = false;  // since release_held()
    time_point progressed_at{};
    time_point slow_until{};  // before it, a pause is no sign of an outage
  };
  // Lanes that share the work of a turn.
  struct lane_group {
    std::array<lane, 5> lanes;  // by dependency
    double spent = 0;           // in this turn
    std::size_t last_served = 0;
  };
  struct request {
    caller* from = nullptr;
    flow* own = nullptr;
    dependency needs = dependency::leader;
    request_class kind = request_class::read;
    std::size_t bytes = 0;
    time_point arrived{};
    std::optional<std::list<request_key>::iterator> queued{};
    lane* counted_in = nullptr;  // while it is in flight
    std::uint64_t releases = 0;  // of that lane, when it started
    std::size_t memory = 0;
    int abandoned_s = 0;
  };

  caller& caller_of(const arrival& arriving);
  lane& choose_lane(const request& one);
  bool has_room(const lane& in, const flow& of, bool workers_busy) const;
  bool may_queue(const request& one, const lane& in) const;
  void enqueue(request_key key, request& one, lane& in);
  void dequeue(request& one);
  void start(request& one, lane& in);
  request_key start_first(flow& of, lane& in);
  void end(request& one, std::size_t response_bytes, bool has_failed);
  void count_shed(request_key key);
  void pace_writes();

  std::array<lane_group, 3> groups_;  // small reads, large reads, writes
  std::unordered_map<std::string, caller> callers_;
  std::unordered_map<std::string, std::size_t> tokens_by_origin_;
  std::unordered_map<request_key, request> requests_;
  std::unordered_map<std::uint64_t, request> abandoned_;  // by ticket
  std::atomic<std::size_t>* all_queued_bytes_;            // without small requests
  std::string name_;                                      // keeps its memory
  time_point last_seen_time_;
  std::size_t waiting_ = 0;
  std::size_t queued_bytes_ = 0;
  bool are_reads_backlogged_ = false;
};

}  // namespace troupe::actors::admission
