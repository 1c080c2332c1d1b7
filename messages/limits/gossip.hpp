// The limits of gossip.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace troupe::messages::limits {

using namespace std::chrono_literals;

// -- gossip: the serf layer ----------------------------------------------------------

inline constexpr std::size_t user_event_bytes_max = 512;     // serf's; encoded
inline constexpr std::size_t user_event_bytes_limit = 9216;  // what it may be configured to
inline constexpr std::size_t pool_query_bytes_max = 1024;    // a query or a response; one packet
inline constexpr std::size_t pool_tags_bytes_max = 512;      // memberlist's meta
inline constexpr int query_relay_factor_max = 5;
inline constexpr std::size_t gossip_queue_depth_min = 4096;  // serf's MaxQueueDepth
// The Lamport times of which events and queries are told apart; older ones are dropped.
inline constexpr std::size_t event_buffer_slots = 512;
// Of one Lamport time: members that fire at the same moment, from cron for example, share it.
inline constexpr std::size_t events_per_slot_max = 1024;
inline constexpr std::size_t event_buffer_bytes_max = std::size_t{4} << 20;
inline constexpr std::size_t buffered_intents_max = 16'384;  // of members not known yet
inline constexpr std::size_t own_queries_max = 1024;         // waiting for answers
inline constexpr std::size_t open_questions_max = 4096;      // of others, not answered yet
inline constexpr std::size_t query_filters_max = 64;
inline constexpr std::int64_t query_regexp_bytes_max = 1 << 20;  // of one, compiled
inline constexpr auto query_timeout_max = std::chrono::minutes{60};
inline constexpr std::size_t pool_members_max = 200'000;  // in one view; 100,000 is measured
inline constexpr std::size_t keyring_keys_max = 64;       // serf lists about 40 in one answer
inline constexpr std::size_t snapshot_compact_bytes_min = std::size_t{128} * 1024;
inline constexpr std::size_t snapshot_bytes_per_member = 128;  // serf's guess
inline constexpr std::size_t snapshot_file_bytes_max = std::size_t{256} << 20;
inline constexpr std::size_t serf_warnings_max = 64;  // in one output

// -- gossip: bytes on the wire -------------------------------------------------------

inline constexpr std::size_t gossip_packet_bytes = 1400;  // sent, before layers; UDPBufferSize
// Less is not compressed: a ping or an ack with its coordinate does not become smaller.
inline constexpr std::size_t gossip_compressed_bytes_min = 256;
inline constexpr std::size_t gossip_datagram_bytes_max = 65'536;  // received
inline constexpr std::size_t gossip_label_bytes_max = 255;        // its length is a byte
// A packet, with all that is compressed in it, unpacks to no more.
inline constexpr std::size_t gossip_packet_unpacked_bytes_max = std::size_t{256} * 1024;
// Looked at in one packet, layers too. A full one of 1400 bytes holds about 70.
inline constexpr std::size_t gossip_packet_parts_max = 1024;
inline constexpr int gossip_layers_max =
    8;  // compounds and compressions within each other; sent: 2
inline constexpr std::size_t gossip_stream_bytes_max = std::size_t{20} << 20;  // memberlist's
// What that may unpack to: a state of 100,000 members with Consul's tags has about 35 MB. Small
// streams may only grow so many times, so that a flood of them does not cost much memory.
inline constexpr std::size_t gossip_stream_unpacked_bytes_max = std::size_t{64} << 20;
inline constexpr std::size_t gossip_stream_growth_max = 64;
inline constexpr std::size_t gossip_stream_growth_free_bytes = std::size_t{1} << 20;
inline constexpr std::size_t gossip_event_slots_max = 16'384;  // in one user state; serf writes 512
inline constexpr std::size_t gossip_events_max = 65'536;       // in all of its slots
inline constexpr std::size_t tags_max = 256;                   // of a member; 512 bytes hold 128

// -- gossip: the failure detector ------------------------------------------------------

inline constexpr std::size_t gossip_name_bytes_max =
    1024;  // Consul sets none; a packet must hold two
// pool_members_max, and as many again that were only heard of in the packet at hand.
inline constexpr std::size_t gossip_names_max = 2 * pool_members_max;
// Indirect pings under way for others; each ends after a probe timeout. 100,000 members ask about 3
// each only when one in a hundred thousand of their pings fails; beyond it somebody floods.
inline constexpr std::size_t gossip_forwards_max = 1024;

// -- gossip: sockets and the pool's member ---------------------------------------------

inline constexpr int gossip_receive_buffer_bytes =
    2 << 20;  // asked of the system, halved until it gives
inline constexpr std::size_t gossip_datagrams_a_turn = 256;  // then timers and streams have theirs
// Timers of members of one process go off together, up to so much late: a thread wakes less often.
inline constexpr auto gossip_timer_grain = std::chrono::milliseconds{10};
// Streams that others dial, beyond which they are closed at once, and what they may hold together.
// Those whose answers wait are counted apart: a whole pool of 2,000 may start through one member.
inline constexpr std::size_t gossip_inbound_streams_max = 127;  // memberlist's, of push/pulls
inline constexpr std::size_t gossip_held_answers_max = 2048;    // with so many, all leave
inline constexpr std::size_t gossip_inbound_bytes_max = std::size_t{128} << 20;
inline constexpr std::size_t gossip_handoff_max =
    1024;  // memberlist's HandoffQueueDepth, each of two
inline constexpr std::size_t gossip_exchanges_max = 1024;     // streams dialled, at once
inline constexpr std::size_t pool_join_addresses_max = 1024;  // of one join
inline constexpr std::size_t pool_join_parallel_max = 16;
inline constexpr auto snapshot_flush_interval = std::chrono::milliseconds{500};
inline constexpr int snapshot_writes_waiting_max = 64;  // for a slow disk; more are dropped
inline constexpr auto gossip_leave_timeout = std::chrono::seconds{15};
inline constexpr auto gossip_log_interval =
    std::chrono::seconds{60};                             // of one and the same warning
inline constexpr std::size_t gossip_log_texts_max = 256;  // remembered for that

}  // namespace troupe::messages::limits
