#include "actors/rpc/admission/admission_core.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "actors/rpc/admission/wait_limit.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::admission {

namespace {

// Costs are estimates in microseconds of CPU time. Only their proportions decide who is served.
constexpr double read_cost = 16;
constexpr double write_cost = 32;
constexpr double bytes_per_cost = 100;
constexpr double unknown_read_cost =
    125;  // so that a new caller cannot fill a turn with large reads
constexpr double large_read_cost = 320;
constexpr double turn_cost = 1000;  // of each lane
constexpr double debt_turns = 16;
constexpr double newest_weight = 0.25;

constexpr std::size_t admission_large_reads_max = 32;  // in flight
constexpr std::size_t large_group = 1;
constexpr std::size_t write_group = 2;
constexpr std::size_t request_memory = 8192;  // without its body and response
// An overloaded dependency still completes requests. One that completes none for this long is away.
constexpr auto stalled_after = 250ms;
// A slow one may pause for twice its latency: more requests in flight would only time out there.
// The limit lets a burst start before it is shed.
constexpr time_point::duration tolerated_pause_max = admission_wait_max - 1s;
constexpr int abandoned_s_max = 60;  // in case its response never arrives
constexpr std::size_t in_flight_bytes_min = std::size_t{256} << 10U;
constexpr std::size_t small_request_bytes = 4096;
constexpr std::size_t light_caller_bytes = admission_queued_bytes_max / 32;
// Beyond these, callers are merged: invented tokens must not buy more shares.
constexpr std::size_t tokens_per_origin = 64;
constexpr std::size_t tracked_callers = 65'536;

double cost_of(request_class kind, std::size_t bytes) {
  return (kind == request_class::write ? write_cost : read_cost) +
         static_cast<double>(bytes) / bytes_per_cost;
}

std::size_t group_for(request_class kind, double mean_cost) {
  if (kind == request_class::write)
    return write_group;
  return mean_cost >= large_read_cost ? large_group : 0;
}

// The first flows may be held by their own requests in flight. The search past them is bounded.
template <class Flows, class Test>
auto first_with_room(Flows& flows, Test has_room) {
  constexpr int searched = 16;
  auto each = flows.begin();
  for (int n = 0; n < searched && each != flows.end(); ++n, ++each) {
    if (has_room(*each->second))
      return each;
  }
  return flows.end();
}

}  // namespace

admission_core::~admission_core() {
  for (auto& [key, one] : requests_) {
    if (one.queued)
      dequeue(one);
  }
}

admission_core::caller& admission_core::caller_of(const arrival& arriving) {
  name_.assign(arriving.origin).append(1, '\0').append(arriving.token);
  if (const auto known = callers_.find(name_); known != callers_.end())
    return known->second;
  std::string origin(callers_.size() < tracked_callers ? arriving.origin : "others");
  auto& tokens = tokens_by_origin_[origin];
  const std::string token(tokens < tokens_per_origin ? arriving.token : "");
  const auto [found, is_new] = callers_.try_emplace(origin + '\0' + token);
  if (is_new) {
    ++tokens;
    found->second.mean = {.origin = std::move(origin), .token = token};
  }
  return found->second;
}

// A flow stays in its lane while any of it waits.
admission_core::lane& admission_core::choose_lane(const request& one) {
  auto& own = *one.own;
  if (own.waiting.empty())
    own.group = group_for(one.kind, own.mean_cost);
  return groups_[own.group].lanes[static_cast<std::size_t>(one.needs)];
}

// A caller with nothing in flight may exceed the limits, so that it does not wait for requests that
// are slow for another reason, such as an unreachable datacenter.
bool admission_core::has_room(const lane& in, const flow& of, bool workers_busy) const {
  const std::size_t slack = of.in_flight == 0 ? 2 : 1;
  const bool is_large = of.group == large_group;
  return !(workers_busy && is_large) &&
         !(are_reads_backlogged_ && (is_large || of.is_of_watches)) &&
         in.slots < slack * (is_large ? admission_large_reads_max : admission_in_flight_max) &&
         in.in_flight_bytes <
             (of.in_flight == 0 ? slack * admission_in_flight_bytes_max : in.in_flight_bytes_max);
}

// A burst may take much more memory than a lasting overload. A part of each limit is reserved for
// callers that hold little.
bool admission_core::may_queue(const request& one, const lane& in) const {
  const bool is_light = one.from->queued_bytes < light_caller_bytes;
  if (one.bytes <= small_request_bytes ||
      queued_bytes_ < admission_queued_bytes_max / (is_light ? 1 : 2))
    return true;
  // What the burst has queued takes a moment to expire, and must not shut light callers out.
  const auto burst = admission_wait_max + (is_light ? 2 * admission_overload_wait_max : 0s);
  return (in.flows.empty() || one.arrived - in.backlogged_since <= burst) &&
         *all_queued_bytes_ <
             admission_burst_bytes_max + (is_light ? admission_queued_bytes_max : 0);
}

verdict admission_core::enter(request_key key, const arrival& arriving, bool workers_busy,
                              time_point now) {
  leave(key, 0);
  last_seen_time_ = now;
  auto& from = caller_of(arriving);
  ++from.requests;
  auto& one = requests_[key];
  one = {.from = &from,
         .own = &from.flows[{arriving.kind, arriving.needs}],
         .needs = arriving.needs,
         .kind = arriving.kind,
         .bytes = arriving.bytes,
         .arrived = now};
  if (one.kind == request_class::priority)
    return verdict::run;
  one.own->is_of_watches = one.kind == request_class::watch;
  auto& in = choose_lane(one);
  if (in.flows.empty() && groups_[one.own->group].spent < turn_cost &&
      has_room(in, *one.own, workers_busy)) {
    start(one, in);
    return verdict::run;
  }
  if (!may_queue(one, in)) {
    messages::limit_reached<"admission_queued_bytes_max">();
    count_shed(key);
    return verdict::shed;
  }
  enqueue(key, one, in);
  return verdict::wait;
}

// Start-time fair queuing: a flow that was idle starts at the present, ahead of all that have
// already been served beyond it.
void admission_core::enqueue(request_key key, request& one, lane& in) {
  auto& own = *one.own;
  if (in.flows.empty())
    in.backlogged_since = one.arrived;
  if (own.waiting.empty()) {
    own.finish = std::max(in.virtual_time, own.last_lane == &in ? own.finish : 0);
    own.last_lane = &in;
    own.place = in.flows.emplace(own.finish, &own);
  }
  one.queued = own.waiting.insert(own.waiting.end(), key);
  ++waiting_;
  queued_bytes_ += one.bytes;
  one.from->queued_bytes += one.bytes;
  if (one.bytes > small_request_bytes)
    *all_queued_bytes_ += one.bytes;
}

void admission_core::dequeue(request& one) {
  auto& own = *one.own;
  own.waiting.erase(*std::exchange(one.queued, std::nullopt));
  if (own.waiting.empty())
    own.last_lane->flows.erase(own.place);
  --waiting_;
  queued_bytes_ -= one.bytes;
  one.from->queued_bytes -= one.bytes;
  if (one.bytes > small_request_bytes)
    *all_queued_bytes_ -= one.bytes;
}

void admission_core::start(request& one, lane& in) {
  auto& own = *one.own;
  const double read = own.mean_cost > 0 ? own.mean_cost : unknown_read_cost;
  const double cost = one.kind == request_class::write ? cost_of(one.kind, one.bytes) : read;
  groups_[own.group].spent += cost;
  in.virtual_time = std::max(in.virtual_time, own.last_lane == &in ? own.finish : 0);
  own.finish = in.virtual_time + cost;
  own.last_lane = &in;
  if (one.kind == request_class::watch)
    return;
  one.counted_in = &in;
  ++own.in_flight;
  ++in.slots;
  one.releases = in.releases;
  one.memory = request_memory + one.bytes;
  if (one.kind == request_class::read)
    one.memory += static_cast<std::size_t>(read * bytes_per_cost);
  in.memory += one.memory;
  in.in_flight_bytes += one.bytes;
}

void admission_core::leave(request_key key, std::size_t response_bytes, bool has_failed) {
  if (const auto found = requests_.extract(key))
    end(found.mapped(), response_bytes, has_failed);
}

void admission_core::abandon(request_key key, std::uint64_t ticket) {
  const auto found = requests_.extract(key);
  if (!found)
    return;
  auto& one = found.mapped();
  if (one.kind != request_class::write || one.queued || !abandoned_.emplace(ticket, one).second)
    end(one, 0, true);
}

void admission_core::end_abandoned(std::uint64_t ticket) {
  if (const auto found = abandoned_.extract(ticket))
    end(found.mapped(), 0, true);
}

// Cache hits say nothing about misses, nor one datacenter about another, so those lanes need not
// stall first. Released requests still count in bytes.
void admission_core::release_held(bool workers_busy, time_point now) {
  last_seen_time_ = now;
  for (auto& group : groups_) {
    const bool waits_here =
        &group != &groups_[write_group] && (workers_busy || are_reads_backlogged_);
    for (auto& in : group.lanes) {
      if (std::exchange(in.has_progressed, false) || waits_here)
        in.progressed_at = now;
      const auto needs = static_cast<dependency>(&in - group.lanes.data());
      const bool is_held = needs == dependency::cache || needs == dependency::other_datacenter ||
                           now >= std::max({in.progressed_at + stalled_after,
                                            in.backlogged_since + stalled_after, in.slow_until});
      if (is_held && !waits_here && !in.flows.empty() && in.memory < admission_held_bytes_max) {
        in.slots = 0;
        ++in.releases;
      }
    }
  }
}

void admission_core::end(request& one, std::size_t response_bytes, bool has_failed) {
  auto& own = *one.own;
  if (auto* in = one.counted_in) {
    --own.in_flight;
    in->slots -= one.releases == in->releases ? 1 : 0;
    in->memory -= one.memory;
    in->in_flight_bytes -= one.bytes;
    in->completed_bytes += one.bytes;
    if (!has_failed) {
      in->has_progressed = true;
      const auto latency = last_seen_time_ - one.arrived;
      in->slow_until = last_seen_time_ + std::min(2 * latency, tolerated_pause_max);
    }
  }
  if (one.queued) {
    dequeue(one);
  } else {
    const double cost = cost_of(one.kind, one.bytes + response_bytes);
    // Short error responses must not move large reads to the lane of small ones.
    if (!has_failed || own.mean_cost == 0)
      own.mean_cost += (cost - own.mean_cost) * (own.mean_cost > 0 ? newest_weight : 1);
    auto& load = one.from->this_second;
    load.cost += cost;
    load.bytes += static_cast<double>(one.bytes + response_bytes);
    ++(one.kind == request_class::write ? load.writes : load.reads);
  }
  --one.from->requests;
}

void admission_core::count_shed(request_key key) {
  auto one = requests_.extract(key).mapped();
  if (one.queued)
    dequeue(one);
  ++one.from->this_second.shed;
  --one.from->requests;
}

// A request that costs several turns is followed by as many without one, which keeps most turns
// short.
void admission_core::begin_turn() {
  for (auto& each : groups_)
    each.spent = std::clamp(each.spent - turn_cost, 0.0, debt_turns * turn_cost);
}

std::optional<admission_core::request_key> admission_core::next(bool workers_busy) {
  for (auto& [lanes, spent, last_served] : groups_) {
    for (std::size_t n = 0; n < lanes.size() && spent < turn_cost; ++n) {
      last_served = (last_served + 1) % lanes.size();
      auto& in = lanes[last_served];
      const auto first =
          first_with_room(in.flows, [&](const flow& of) { return has_room(in, of, workers_busy); });
      if (first != in.flows.end())
        return start_first(*first->second, in);
    }
  }
  return std::nullopt;
}

admission_core::request_key admission_core::start_first(flow& of, lane& in) {
  const auto key = of.waiting.front();
  auto& one = requests_.at(key);
  dequeue(one);
  start(one, in);
  if (of.waiting.empty())
    return key;
  // What its reads turned out to cost may put the rest into the other lane.
  in.flows.erase(of.place);
  of.group = group_for(one.kind, of.mean_cost);
  auto& to = choose_lane(one);
  if (&to != &in) {
    to.backlogged_since = to.flows.empty() ? one.arrived : to.backlogged_since;
    of.finish = to.virtual_time;
    of.last_lane = &to;
  }
  of.place = to.flows.emplace(of.finish, &of);
  return key;
}

bool admission_core::has_work(bool workers_busy) const {
  const auto may_start_one = [&](const lane& in) {
    return first_with_room(in.flows, [&](const flow& of) {
             return has_room(in, of, workers_busy);
           }) != in.flows.end();
  };
  return std::ranges::any_of(groups_, [&](const lane_group& group) {
    return std::ranges::any_of(group.lanes, may_start_one);
  });
}

// A watch loses nothing by waiting.
admission_core::expired_requests admission_core::take_expired(time_point now) {
  expired_requests expired;
  const auto collect = [&](const lane& in) {
    const auto limit = wait_limit(now - in.backlogged_since);
    auto cause = shed_cause::waiting_time;
    if (in.in_flight_bytes >= in.in_flight_bytes_max)
      cause = shed_cause::in_flight_bytes;
    else if (in.memory >= admission_held_bytes_max)
      cause = shed_cause::held_bytes;
    for (const auto& [start, own] : in.flows) {
      for (const auto key : own->waiting) {
        const auto& one = requests_.at(key);
        if (now - one.arrived < (one.kind == request_class::watch ? admission_wait_max : limit))
          break;
        expired.emplace_back(key, cause);
      }
    }
  };
  for (const auto& group : groups_)
    std::ranges::for_each(group.lanes, collect);
  for (const auto& [key, cause] : expired) {
    messages::limit_reached<"admission_wait_max">();
    count_shed(key);
  }
  return expired;
}

// Every write waits behind those in flight. So under load they may be only a second's work, however
// slow the network or the disk is.
void admission_core::pace_writes() {
  for (auto& in : groups_[write_group].lanes) {
    const auto completed = std::exchange(in.completed_bytes, 0);
    if (in.memory == 0)
      in.in_flight_bytes_max = admission_in_flight_bytes_max;
    else if (!in.flows.empty())
      in.in_flight_bytes_max =
          std::clamp(completed, in_flight_bytes_min, admission_in_flight_bytes_max);
  }
}

std::vector<caller_load> admission_core::end_second(std::size_t count) {
  constexpr double weight = 0.25;
  constexpr double negligible = 0.05;  // requests a second
  pace_writes();
  for (auto each = abandoned_.begin(); each != abandoned_.end();) {
    if (auto& [ticket, one] = *each++; ++one.abandoned_s > abandoned_s_max)
      end_abandoned(ticket);
  }
  std::vector<const caller_load*> all;
  for (auto each = callers_.begin(); each != callers_.end();) {
    auto& [flows, requests, queued_bytes, second, mean] = each->second;
    for (const auto figure : {&caller_load::cost, &caller_load::reads, &caller_load::writes,
                              &caller_load::bytes, &caller_load::shed})
      mean.*figure += (std::exchange(second.*figure, 0) - mean.*figure) * weight;
    const bool is_active = mean.reads + mean.writes + mean.shed >= negligible;
    if (is_active)
      all.push_back(&mean);
    if (is_active || requests > 0) {
      ++each;
      continue;
    }
    if (--tokens_by_origin_[mean.origin] == 0)
      tokens_by_origin_.erase(mean.origin);
    each = callers_.erase(each);
  }
  const auto last = all.begin() + static_cast<std::ptrdiff_t>(std::min(count, all.size()));
  std::ranges::partial_sort(all, last, std::greater{}, &caller_load::cost);
  std::vector<caller_load> heaviest;
  for (auto each = all.begin(); each != last; ++each)
    heaviest.push_back(**each);
  return heaviest;
}

}  // namespace troupe::actors::admission
