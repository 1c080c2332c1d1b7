#include "actors/rpc/router/route_core.hpp"

#include <bitset>

#include <gtest/gtest.h>

namespace troupe::actors::router::route_cases {
namespace {

TEST(route_core, keeps_its_rules_for_every_input) {
  for (unsigned input = 0; input < 1U << 17U; ++input) {
    const std::bitset<17> is(input);
    const request_facts request{is[0], is[1], is[2], is[3],  is[4],
                                is[5], is[6], is[7], is[16], is[8]};
    const server_facts server{is[9], is[10], is[11], is[12], is[13], is[14], is[15]};
    const auto chosen = choose_route(request, server);
    const bool is_new_read = request.reads_state && !request.is_own_work && !request.has_caught_up;
    // Neither forwarding nor catching up can repeat.
    ASSERT_FALSE(request.is_last_hop && chosen == route::forward) << is;
    ASSERT_FALSE(request.has_caught_up && chosen == route::catch_up) << is;
    // A state from before a revocation serves nobody.
    ASSERT_FALSE(is_new_read && (server.lacks_seen_write || !server.is_complete) &&
                 chosen == route::local)
        << is;
    // Nor does an outdated one, if a current one is known.
    ASSERT_FALSE(is_new_read && request.is_query && !request.is_last_hop && !server.leads &&
                 server.is_outdated && server.has_relay && chosen < route::forward)
        << is;
    // Only a leader takes a request for the leader.
    ASSERT_FALSE(request.is_for_leader && !server.leads && chosen < route::forward) << is;
    // A sound server refuses nothing else.
    const bool is_misdirected = request.is_for_leader && request.is_last_hop && !server.leads;
    ASSERT_FALSE(!server.is_outdated && server.knows_leader && !is_misdirected &&
                 chosen > route::forward)
        << is;
  }
}

}  // namespace
}  // namespace troupe::actors::router::route_cases
