#include "gateway/dns/dns_actor.hpp"

#include <latch>
#include <utility>

#include <caf/send.hpp>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "gateway/dns/names.hpp"
#include "gateway/dns/stale_fallback.hpp"
#include "gateway/dns/wire_message.hpp"
#include "messages/ensure.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/dns.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::dns {

namespace limits = messages::limits;
namespace m = messages;
using namespace std::chrono_literals;

namespace {

constexpr auto tick_interval = 1s;

// Changes when the cluster is replaced, recovered or rolled back. Never 0.
std::uint64_t known_cluster(const actors::node_context& node, const dns_settings& settings) {
  return node.seen->epoch(settings.datacenter) + 1;
}

actors::metric_name metric(const char* path, const dns_settings& settings) {
  return {.path = path, .labels = {{"node", settings.node_name}}};
}

// The host's own stub resolver forwards for all of its programs, and nobody outside can forge this
// address.
bool is_localhost(const named_address& client) {
  static const auto v4 = parse_address("127.0.0.1");
  static const auto v6 = parse_address("::1");
  return client == v4 || client == v6;
}

named_address client_of(const question& asked, const client_endpoint& from) {
  const auto subnet = asked.edns.subnet_address();
  return subnet.length != 0 ? subnet : from.ip();
}

// An SRV record is of use without its target's address, and a CNAME alone would say that there is
// none. Overload is reported in either case.
bool fails_response(const question& asked, const m::failure& of_target) {
  return asked.type != record_type::srv || of_target.code == m::errc::overloaded;
}

bool is_truncated(const std::vector<std::uint8_t>& response) {
  return !response.empty() && (response[2] & (flag_truncated >> 8)) != 0;
}

bool has_answers(const std::vector<std::uint8_t>& response) {
  return !response.empty() && (response[6] != 0 || response[7] != 0 || is_truncated(response));
}

}  // namespace

dns_lane::dns_lane(caf::actor_config& config, const actors::node_context& node,
                   dns_settings settings, dns_needs needs)
    : io_actor(config, node),
      settings_(std::move(settings)),
      needs_(std::move(needs)),
      random_(node_.random_seed()),
      recursing_(limits::dns_recursions_per_client_s, limits::dns_recursions_per_client_burst),
      domain_queries_(node_.metrics->sample(metric("dns.domain_query", settings_),
                                            "Time to serve a forward DNS query, in milliseconds.")),
      pointer_queries_(
          node_.metrics->sample(metric("dns.ptr_query", settings_),
                                "Time to serve a reverse (PTR) DNS query, in milliseconds.")),
      stale_answers_(node_.metrics->counter(
          metric("dns.stale_queries", settings_),
          "DNS lookups served by a server that had no contact with the leader for 5 s.")),
      stale_responses_(node_.metrics->counter(
          metric("dns.stale_responses", settings_),
          "DNS responses built from the agent's last results, because no server confirmed them.")),
      stale_ages_(node_.metrics->sample(metric("dns.stale_age", settings_),
                                        "Age of the data in a stale DNS response, in seconds.")),
      late_(limits::dns_message_bytes_max) {
  for (const auto& each : settings_.domains)
    domains_.emplace_back(each.labels.begin(), each.labels.end());
  recursion_ = std::make_unique<recursion>(node.thread->context(), settings_, node.random_seed());
}

void dns_lane::reconfigure(dns_settings settings) {
  std::latch applied(1);
  home().post([&] {
    settings.domains = std::move(settings_.domains);  // moved, because domains_ points into them
    settings.node_name = settings_.node_name;
    settings.datacenter = settings_.datacenter;
    settings.primary_datacenter = settings_.primary_datacenter;
    settings.locality = settings_.locality;
    settings.tokens = settings_.tokens;
    settings.uses_wan_addresses = settings_.uses_wan_addresses;
    settings_ = std::move(settings);
    // These rows are filtered by the previous only_passing, and revalidation would not notice.
    kept_.clear();
    for (auto& [key, search] : searches_)
      search.may_cache = false;
    if (needs_.fallback)
      needs_.fallback->review(settings_, known_cluster(node_, settings_));
    applied.count_down();
  });
  applied.wait();
}

dns_lane::behavior_type dns_lane::make_behavior() {
  tick_.fire_by(now() + tick_interval);
  return actors::no_messages();
}

void dns_lane::on_exit() {
  recursion_.reset();
  searches_.clear();
  pending_.clear();
  waiting_ = 0;
  needs_.cache = nullptr;
  needs_.fallback = nullptr;
}

// -- answering -----------------------------------------------------------------------

handled dns_lane::answer(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                         std::size_t& bytes) {
  auto outcome = handled::ignored;
  if (actors::completes(actors::fault_area::dns, "a query",
                        [&] { outcome = answer_packet(packet, who, out, bytes); }))
    return outcome;
  // A query that cannot even be parsed or refused gets no response.
  (void)actors::completes(actors::fault_area::dns, "a query", [&] {
    if (read_question(packet, question_) != verdict::answer)
      return;
    bytes = reply_code_only(reply_code::server_failure, who, out);
    outcome = handled::replied;
  });
  return outcome;
}

handled dns_lane::answer_packet(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                                std::size_t& bytes) {
  const auto outcome = read_question(packet, question_);
  if (outcome == verdict::silence || !node_.router)
    return handled::ignored;
  if (outcome != verdict::answer) {
    static constexpr reply_code codes[] = {reply_code::ok,           reply_code::ok,
                                           reply_code::format_error, reply_code::not_implemented,
                                           reply_code::refused,      reply_code::bad_version};
    bytes = reply_code_only(codes[static_cast<std::size_t>(outcome)], who, out);
    return handled::replied;
  }
  asked_ = read_asked_name(question_.labels(), domains_);
  const auto what = what_is_wanted(question_, asked_);
  if (what == wanted::nothing ||
      (what == wanted::datacenters && is_configured_datacenter(settings_, asked_.datacenter)))
    return reply_from(nothing_, packet, who, out, bytes);
  if (what == wanted::recursion)
    return recurse(packet, who, out, bytes);
  return look_up(what, packet, who, out, bytes);
}

std::size_t dns_lane::write(const asker& who, std::span<std::uint8_t> out) {
  if (reply_.has_endless_chain)
    m::limit_reached<"dns_cname_chain_max">();
  if (reply_.stale_age) {
    stale_responses_.add();
    stale_ages_.add(std::chrono::duration<double>(*reply_.stale_age).count());
  }
  const auto limits = limits_for(question_, who.over_tcp, settings_);
  return write_reply(question_, reply_, limits, settings_, out);
}

std::size_t dns_lane::reply_code_only(reply_code code, const asker& who,
                                      std::span<std::uint8_t> out) {
  reply_.clear();
  reply_.code = code;
  return write(who, out);
}

void dns_lane::build(const findings& found, bool over_tcp, shuffler& random,
                     const target_lookups* targets) {
  const answer_needs needs{.settings = settings_,
                           .random = random,
                           .unix_time_s = unix_time_s_,
                           .room = limits_for(question_, over_tcp, settings_),
                           .targets = targets};
  build_answer(question_, asked_, found, needs, reply_);
}

handled dns_lane::reply_from(const shared_findings& found, packet_view packet, const asker& who,
                             std::span<std::uint8_t> out, std::size_t& bytes) {
  const auto first_draw = random_;
  build(*found, who.over_tcp, random_, nullptr);
  if (reply_.unresolved.empty()) {
    bytes = write(who, out);
    return bytes > 0 ? handled::replied : handled::ignored;
  }
  if (!has_room_to_wait()) {
    bytes = reply_code_only(reply_code::server_failure, who, out);
    return handled::replied;
  }
  (void)random_.below(2);  // a node's answer draws nothing, and its targets are to vary too
  pending_answer made{kept_question(packet, who), began_, found, first_draw, {}};
  made.targets.add(reply_.unresolved);
  ++waiting_;
  pending_.emplace(++last_pending_, std::move(made));
  advance(last_pending_);
  return handled::later;
}

// Makes it the question at hand.
void dns_lane::resume(const waiting_question& asked) {
  m::ensure(read_question(asked.packet, question_) == verdict::answer);
  asked_ = read_asked_name(question_.labels(), domains_);
  client_ = client_of(question_, asked.from);
  token_ = asked.path->token();
}

void dns_lane::send_server_failure(const waiting_question& asked) {
  std::size_t bytes = 0;
  (void)actors::completes(actors::fault_area::dns, "a response", [&] {
    resume(asked);
    bytes = reply_code_only(reply_code::server_failure, {*asked.path, asked.from, asked.over_tcp},
                            late_);
  });
  asked.path->send(asked.from, {late_.data(), bytes});
}

handled dns_lane::recurse(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                          std::size_t& bytes, bool is_catalog_unknown) {
  const bool is_ours_after_all = asked_.kind == asked_kind::reverse && !settings_.recurses();
  if (is_ours_after_all)
    return reply_from(nothing_, packet, who, out, bytes);
  const auto client = who.from.ip();
  const bool may = settings_.recurses() && (is_localhost(client) || recursing_.take(client, now()));
  if (settings_.recurses() && !may)
    m::limit_reached<"dns_recursions_per_client_s">();
  const bool passed_on =
      may && recursion_->ask(packet, who.over_tcp,
                             [this, is_catalog_unknown, asked = kept_question(packet, who)](
                                 const std::vector<std::uint8_t>& answer) {
                               on_recursed(asked, is_catalog_unknown && !has_answers(answer)
                                                      ? packet_view()
                                                      : packet_view(answer));
                             });
  if (passed_on)
    return handled::later;
  const auto code = may ? reply_code::server_failure : reply_code::refused;
  bytes = reply_code_only(code, who, out);
  return handled::replied;
}

// The lookup failed. A recursor may still know an address's name, but cannot deny that it has one.
handled dns_lane::reply_unknown(packet_view packet, const asker& who, std::span<std::uint8_t> out,
                                std::size_t& bytes) {
  if (asked_.kind == asked_kind::reverse && settings_.recurses())
    return recurse(packet, who, out, bytes, true);
  bytes = reply_code_only(reply_code::server_failure, who, out);
  return handled::replied;
}

dns_lane::waiting_question dns_lane::kept_question(packet_view packet, const asker& who) {
  return {.packet = {packet.begin(), packet.end()},
          .from = who.from,
          .path = who.path.shared_from_this(),
          .over_tcp = who.over_tcp};
}

void dns_lane::on_recursed(const waiting_question& asked, std::span<const std::uint8_t> answer) {
  m::ensure(read_question(asked.packet, question_) == verdict::answer);
  const auto limits = limits_for(question_, asked.over_tcp, settings_);
  if (!answer.empty() && answer.size() <= limits.bytes_max)
    return asked.path->send(asked.from, answer);
  const asker who{*asked.path, asked.from, asked.over_tcp};
  const auto code = answer.empty() ? reply_code::server_failure : reply_code::ok;
  const auto bytes = reply_code_only(code, who, late_);
  // Too long for the client's datagrams: it is to ask by TCP.
  if (!answer.empty())
    late_[2] |= static_cast<std::uint8_t>(flag_truncated >> 8);
  asked.path->send(asked.from, {late_.data(), bytes});
}

// -- asking ----------------------------------------------------------------------------

handled dns_lane::look_up(wanted what, packet_view packet, const asker& who,
                          std::span<std::uint8_t> out, std::size_t& bytes) {
  began_ = now();
  client_ = client_of(question_, who.from);
  token_ = who.path.token();
  set_key(what);
  auto rows = kept_.find(key_, began_);
  if (!rows) {
    auto searched = find_or_search(what);
    if (!searched)
      return reply_unknown(packet, who, out, bytes);
    rows = *std::move(searched);
  }
  if (rows) {
    const auto outcome = reply_from(rows, packet, who, out, bytes);
    if (outcome != handled::later)
      count();
    return outcome;
  }
  if (!has_room_to_wait()) {
    bytes = reply_code_only(reply_code::server_failure, who, out);
    return handled::replied;
  }
  ++waiting_;
  searches_.at(key_).questions.push_back(kept_question(packet, who));
  return handled::later;
}

bool dns_lane::has_room_to_wait() const {
  if (waiting_ < limits::dns_questions_waiting_max * settings_.limit_factor)
    return true;
  m::limit_reached<"dns_questions_waiting_max">();
  return false;
}

void dns_lane::release(row_search& search, const m::result<shared_findings>& rows) {
  const auto questions = std::exchange(search.questions, {});
  waiting_ -= questions.size();
  for (const auto& each : questions) {
    const asker who{*each.path, each.from, each.over_tcp};
    resume(each);
    began_ = search.began;
    if (&each == &questions.front())
      note_outcome(rows);
    std::size_t bytes = 0;
    const bool is_others = rows && asked_.kind == asked_kind::reverse &&
                           (*rows)->pointers.empty() && settings_.recurses();
    auto outcome = handled::ignored;
    const auto respond = [&] {
      outcome = !rows       ? reply_unknown(each.packet, who, late_, bytes)
                : is_others ? recurse(each.packet, who, late_, bytes)
                            : reply_from(*rows, each.packet, who, late_, bytes);
    };
    if (!actors::completes(actors::fault_area::dns, "a response", respond))
      send_server_failure(each);
    else if (outcome != handled::later)
      each.path->send(each.from, {late_.data(), bytes});
    if (rows && (outcome != handled::later || is_others))
      count();
  }
  for (const auto& each : std::exchange(search.targets, {}))
    on_target(each, rows);
}

void dns_lane::note_outcome(const m::result<shared_findings>& rows) {
  if (!token_.empty() || !asked_.peer.empty() ||
      (!asked_.datacenter.empty() && asked_.datacenter != settings_.datacenter))
    return;
  if (rows)
    health_.on_rows(asked_, (*rows)->is_empty(), now());
  else
    health_.on_failure(asked_, rows.error(), settings_, now());
}

void dns_lane::count() {
  auto& times = asked_.kind == asked_kind::reverse ? pointer_queries_ : domain_queries_;
  times.add(now() - began_);
}

// -- CNAME and SRV targets ---------------------------------------------------------------

void dns_lane::advance(std::uint64_t answer) {
  if (!actors::completes(actors::fault_area::dns, "a response", [&] { resolve_targets(answer); }) &&
      pending_.contains(answer))
    fail_pending(answer);
}

// Starts the lookups that may start. Once all are done it builds the response again, which may name
// the targets' own targets.
void dns_lane::resolve_targets(std::uint64_t answer) {
  auto& it = pending_.at(answer);
  resume(it.question);
  do {
    while (const auto host = it.targets.start_next()) {
      const auto rows = look_up_target({answer, *host});
      if (!rows && fails_response(question_, rows.error()))
        return fail_pending(answer);
      if (!rows || *rows)
        it.targets.finish(*host, rows ? *rows : nothing_);
    }
    if (!it.targets.is_complete())
      return;
    resume(it.question);
    auto random = it.random;
    build(*it.rows, it.question.over_tcp, random, &it.targets);
    it.targets.add(reply_.unresolved);
  } while (!reply_.unresolved.empty());
  const auto& asked = it.question;
  const auto bytes = write({*asked.path, asked.from, asked.over_tcp}, late_);
  asked.path->send(asked.from, {late_.data(), bytes});
  began_ = it.began;
  count();
  --waiting_;
  pending_.erase(answer);
}

// Names in troupe's domains are looked up like a client's, and never reach a recursor. Null:
// on_target() follows. Overwrites asked_.
m::result<dns_lane::shared_findings> dns_lane::look_up_target(const waiting_target& target) {
  asked_ = read_asked_name(labels_of(target.host), domains_);
  if (asked_.kind == asked_kind::address)
    return std::make_shared<const findings>(found_by_recursor({&asked_.address, 1}));
  const auto what = what_is_wanted(asked_.kind);
  if (what == wanted::nothing || (what == wanted::recursion && !settings_.recurses()))
    return nothing_;
  const auto type = question_.type == record_type::aaaa ? record_type::aaaa : record_type::a;
  if (what == wanted::recursion) {
    key_ = {static_cast<char>(what), static_cast<char>(type)};
    key_ += m::folded(target.host);
  } else {
    set_key(what);
  }
  began_ = now();
  if (auto rows = kept_.find(key_, began_))
    return rows;
  if (what != wanted::recursion) {
    if (auto rows = find_or_search(what); !rows || *rows)
      return rows;
  } else if (!searches_.contains(key_) && !ask_recursors(key_, target.host, type)) {
    return m::failure{m::errc::overloaded, "too many recursive queries"};
  }
  searches_.try_emplace(key_, row_search{now(), {}, {}}).first->second.targets.push_back(target);
  return shared_findings();
}

// False: too many are under way. If no recursor answers, the host has no addresses, as in Consul.
bool dns_lane::ask_recursors(const std::string& key, std::string_view host, record_type type) {
  auto packet = make_question(host, type);
  if (!packet)
    return false;
  const auto take = [this, key, type](const std::vector<std::uint8_t>& response) {
    m::result<shared_findings> rows = actors::internal_error();
    (void)actors::completes(actors::fault_area::dns, "a recursor's response", [&] {
      rows = std::make_shared<const findings>(found_by_recursor(addresses_in(response, type)));
    });
    finish(key, rows);
  };
  return recursion_->ask(
      *packet, false, [this, key, packet, take](const std::vector<std::uint8_t>& over_udp) {
        if (!is_truncated(over_udp))
          return take(over_udp);
        const auto retried = [take, over_udp](const std::vector<std::uint8_t>& over_tcp) {
          take(over_tcp.empty() ? over_udp : over_tcp);
        };
        if (!recursion_->ask(*packet, true, retried))
          finish(key, m::failure{m::errc::overloaded, "too many recursive queries"});
      });
}

void dns_lane::on_target(const waiting_target& target, const m::result<shared_findings>& rows) {
  const auto waiting = pending_.find(target.answer);
  if (waiting == pending_.end())
    return;
  if (!rows) {
    resume(waiting->second.question);
    if (fails_response(question_, rows.error()))
      return fail_pending(target.answer);
  }
  waiting->second.targets.finish(target.host, rows ? *rows : nothing_);
  advance(target.answer);
}

void dns_lane::fail_pending(std::uint64_t answer) {
  const auto ended = pending_.extract(answer);
  --waiting_;
  send_server_failure(ended.mapped().question);
}

// -- time ------------------------------------------------------------------------------

void dns_lane::on_tick() {
  const auto at = now();
  release_overdue();
  if (at >= next_sweep_)
    sweep(at);
  tick_.fire_by(next_sweep_);
}

void dns_lane::sweep(time_point at) {
  next_sweep_ = actors::aligned_tick(at, std::chrono::seconds{1});
  invalid_token_.reset();
  if (needs_.fallback)
    needs_.fallback->review(settings_, known_cluster(node_, settings_));
  unix_time_s_ = unix_time_s();
  health_.review_token(node_.access, settings_, at);
  kept_.sweep(at);
  std::vector<std::uint64_t> late_answers;
  for (const auto& [answer, waiting] : pending_)
    if (at - waiting.began > limits::dns_answer_timeout)
      late_answers.push_back(answer);
  for (const auto answer : late_answers) {
    m::limit_reached<"dns_answer_timeout">();
    fail_pending(answer);
  }
  end_late_searches(at);
}

std::uint32_t dns_lane::unix_time_s() {
  return static_cast<std::uint32_t>(actors::unix_now_ns() / 1'000'000'000);
}

spawned_dns spawn_dns(const actors::node_context& node, dns_settings settings, dns_needs needs) {
  auto handle = node.system->spawn<dns_lane>(node, std::move(settings), std::move(needs));
  auto* actor = static_cast<dns_lane*>(caf::actor_cast<caf::abstract_actor*>(handle));
  return {handle, std::shared_ptr<dns_entry>(actor, [handle](dns_entry*) {})};
}

void reconfigure_dns(const spawned_dns& dns, dns_settings settings) {
  if (dns.entry)
    static_cast<dns_lane&>(*dns.entry).reconfigure(std::move(settings));
}

}  // namespace troupe::gateway::dns
