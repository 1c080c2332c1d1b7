// The DNS interface on one io_thread: from a packet to the rows it needs, and from these to its
// answer. It owns who waits for which rows, and rows that are a few milliseconds old. It never
// touches storage or sockets.
//
//   socket -> answer() -> read_question(), read_asked_name() -> kept rows -> build_answer() ->
//   bytes
//                                                     \-> request(router) -> the same, for who
//                                                     waited
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <caf/actor_system.hpp>

#include "actors/agent/interface.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/rpc/cache/interface.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/telemetry/metrics.hpp"
#include "gateway/dns/answer.hpp"
#include "gateway/dns/client_rate.hpp"
#include "gateway/dns/dns_actor_health.hpp"
#include "gateway/dns/entry.hpp"
#include "gateway/dns/kept_findings.hpp"
#include "gateway/dns/recursion.hpp"
#include "gateway/dns/settings.hpp"
#include "gateway/dns/targets.hpp"

namespace troupe::gateway::dns {

class stale_fallback;
struct lookup_result;

struct dns_needs {
  actors::request_cache_actor cache{};  // none: every look-up is asked anew
  // Null on a server, which has the catalog. Only there do callers bring their own tokens.
  std::shared_ptr<stale_fallback> fallback{};
  // True while a shared DNS token may exist that this agent has not fetched yet.
  std::shared_ptr<const std::atomic<bool>> awaits_token{};
};

class dns_lane : public actors::io_actor<actors::dns_actor>, public dns_entry {
 public:
  dns_lane(caf::actor_config& config, const actors::node_context& node, dns_settings settings,
           dns_needs needs);

  const char* name() const override { return "dns"; }
  behavior_type make_behavior() override;
  void on_exit() override;

  // -- for sockets of the same io_thread -----------------------------------------

  handled answer(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                 std::size_t& bytes) override;

  // See reconfigure_dns().
  void reconfigure(dns_settings settings);

 private:
  using time_point = std::chrono::steady_clock::time_point;
  struct waiting_question {
    std::vector<std::uint8_t> packet;
    client_endpoint from;
    std::shared_ptr<reply_path> path;
    bool over_tcp = false;
  };
  using shared_findings = std::shared_ptr<const findings>;
  // A question whose rows are here, and which waits for the addresses of their targets.
  struct pending_answer {
    waiting_question question;
    time_point began;
    shared_findings rows;
    shuffler random;  // as it was when the instances were drawn
    target_lookups targets;
  };
  struct waiting_target {
    std::uint64_t answer = 0;
    std::string_view host;  // valid while that answer is pending
  };
  struct row_search {
    time_point began;
    std::vector<waiting_question> questions;
    std::vector<waiting_target> targets;
    bool may_cache = true;
    time_point stale_at = time_point::max();  // when its queries stop waiting for a server
    bool is_overdue = false;
  };
  // What a request's continuation needs. It may outlive its search.
  struct lookup;
  using shared_lookup = std::shared_ptr<const lookup>;

  // -- answering
  handled answer_packet(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                        std::size_t& bytes);
  std::size_t write(const asker& who, std::span<std::uint8_t> out);
  std::size_t reply_code_only(reply_code code, const asker& who, std::span<std::uint8_t> out);
  void build(const findings& found, bool over_tcp, shuffler& random, const target_lookups* targets);
  handled reply_from(const shared_findings& found, packet_view packet, const asker& who,
                     std::span<std::uint8_t> out, std::size_t& bytes);
  void resume(const waiting_question& asked);
  void send_server_failure(const waiting_question& asked);
  static waiting_question kept_question(packet_view packet, const asker& who);
  void on_recursed(const waiting_question& asked, std::span<const std::uint8_t> answer);
  handled recurse(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                  std::size_t& bytes, bool is_catalog_unknown = false);
  handled reply_unknown(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                        std::size_t& bytes);

  // -- asking
  handled look_up(wanted what, packet_view packet, const asker& who, std::span<std::uint8_t> out,
                  std::size_t& bytes);
  bool has_room_to_wait() const;
  void set_key(wanted what);
  messages::result<shared_findings> find_or_search(wanted what);
  void resolve_and_ask(wanted what, row_search& search);
  void ask(const shared_lookup& sent);
  template <class Step>
  void isolate(const lookup& sent, Step step);
  template <class Query>
  Query read_query(const lookup& sent) const;
  template <class Target, class Query, class Digest>
  void ask_for_rows(const Target& asked, Query query, const shared_lookup& sent,
                    const Digest& digest);
  template <class Digest>
  void on_reply(const shared_lookup& sent, const Digest& digest, const shared_findings& known,
                typename Digest::reply& reply);
  void ask_for_datacenters(const shared_lookup& sent);
  void ask_for_instances(const shared_lookup& sent);
  template <class Query, class Digest>
  void ask_by_cache(Query query, const shared_lookup& sent, const Digest& digest);
  bool on_list(const shared_lookup& sent, const findings& known, bool only_passing,
               messages::QueryMeta& meta);
  void on_rows(const lookup& sent, shared_findings rows, const messages::QueryMeta& meta);
  void on_failure(const lookup& sent, const messages::failure& why);
  void finish(const std::string& key, const messages::result<shared_findings>& rows);
  void release(row_search& search, const messages::result<shared_findings>& rows);

  // -- stale responses
  bool serves_stale() const { return needs_.fallback && settings_.allow_stale; }
  lookup_result result_of(const lookup& sent, shared_findings rows,
                          const messages::QueryMeta& meta) const;
  shared_findings last_result(const std::string& key) const;
  messages::result<shared_findings> while_overdue(const std::string& key);
  void release_overdue();
  void end_late_searches(time_point at);

  // -- CNAME and SRV targets
  void advance(std::uint64_t answer);
  void resolve_targets(std::uint64_t answer);
  messages::result<shared_findings> look_up_target(const waiting_target& target);
  bool ask_recursors(const std::string& key, std::string_view host, record_type type);
  void on_target(const waiting_target& target, const messages::result<shared_findings>& rows);
  void fail_pending(std::uint64_t answer);

  // -- time
  void sweep(time_point at);
  bool is_out_of_touch() const { return node_.seen->age().count() > 0; }
  void on_tick();
  static std::uint32_t unix_time_s();
  void count();
  void note_outcome(const messages::result<shared_findings>& rows);

  dns_settings settings_;
  dns_needs needs_;
  std::vector<std::vector<std::string_view>> domains_;
  shuffler random_;
  kept_findings kept_;
  std::unordered_map<std::string, row_search> searches_;
  std::unordered_map<std::uint64_t, pending_answer> pending_;
  std::uint64_t last_pending_ = 0;
  std::size_t waiting_ = 0;  // questions in both
  const shared_findings nothing_ = std::make_shared<const findings>();
  std::unique_ptr<recursion> recursion_;  // null after on_exit()
  client_rate recursing_;
  dns_health health_;
  // Each with the time that it took.
  actors::sample_metric& domain_queries_;
  actors::sample_metric& pointer_queries_;
  actors::counter_metric& stale_answers_;
  actors::counter_metric& stale_responses_;
  actors::sample_metric& stale_ages_;
  time_point next_sweep_;
  actors::timer tick_{*this, [this] { on_tick(); }};  // all searches share it
  std::optional<std::string> invalid_token_;  // not to be resolved again before the next tick
  std::uint32_t unix_time_s_ = unix_time_s();

  // Of the question at hand.
  question question_;
  asked_name asked_;
  time_point began_;
  named_address client_;  // by its subnet option, else where the question came from
  std::string token_;     // see reply_path::token()
  reply reply_;
  std::string key_;
  std::vector<std::uint8_t> late_;  // where late answers are written
};

struct spawned_dns {
  actors::dns_actor handle;
  // What sockets of that io_thread call; keeps the actor alive.
  std::shared_ptr<dns_entry> entry;
};

spawned_dns spawn_dns(const actors::node_context& node, dns_settings settings, dns_needs needs);

// Replaces dns_config and the recursors, and waits until they apply. Pending queries go on. Call it
// from another thread while the io_thread runs. Does nothing for an empty `dns`.
void reconfigure_dns(const spawned_dns& dns, dns_settings settings);

}  // namespace troupe::gateway::dns
