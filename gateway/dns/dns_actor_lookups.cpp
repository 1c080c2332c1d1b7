// How the DNS actor gets the rows of a name: from the servers, or else from the last results.
#include <algorithm>
#include <utility>

#include "actors/acl/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/prepared_query/requests.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/router/failover_order.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/wan_federator/requests.hpp"
#include "gateway/dns/dns_actor.hpp"
#include "gateway/dns/list_findings.hpp"
#include "gateway/dns/names.hpp"
#include "gateway/dns/pointer_search.hpp"
#include "gateway/dns/stale_fallback.hpp"
#include "messages/catalog/elsewhere.hpp"
#include "messages/catalog/wan_addresses.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/dns.hpp"
#include "messages/limits/lookup.hpp"
#include "messages/lookup/sources.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::dns {

namespace limits = messages::limits;
namespace m = messages;
using namespace std::chrono_literals;

namespace {

constexpr auto stale_timer_resolution = 20ms;
constexpr std::uint64_t stale_after_ms = 5000;  // then an answer is counted as stale
constexpr const char* servers_service = "consul";

void append_lower(std::string& to, std::string_view text) {
  for (const char c : text)
    to += messages::folded_letter(c);
}

// What the rows of this question are kept under: all that ask() looks at.
void write_key(std::string& key, wanted what, const asked_name& asked, const named_address& client,
               const std::string& token) {
  key.clear();
  // What one token may see is never shown to another. No `what` is a digit.
  if (!token.empty())
    key = std::to_string(token.size()) + ':' + token;
  key += static_cast<char>(what);
  key += static_cast<char>(asked.kind);
  if (what == wanted::pointers)
    key.append(reinterpret_cast<const char*>(asked.address.bytes.data()), asked.address.length);
  if (what == wanted::nameservers || what == wanted::pointers || what == wanted::datacenters)
    return;
  for (const auto& part : {asked.name, asked.tag, asked.port, asked.datacenter, asked.peer}) {
    // With its length, for a label may have any byte in it.
    key += static_cast<char>(part.size());
    append_lower(key, part);
  }
  // A prepared query may order what it gives by who asks.
  if (what == wanted::query) {
    key.append(reinterpret_cast<const char*>(client.bytes.data()), client.length);
    key += static_cast<char>(client.length);
  }
}

// In an outage, one client's result of a prepared query serves all.
std::string_view without_client(std::string_view key) {
  if (key.front() == static_cast<char>(wanted::query))
    key.remove_suffix(static_cast<std::size_t>(key.back()) + 1);
  return key;
}

// What all the names that a search list makes of one name have in common.
std::string first_label(wanted what, const asked_name& asked) {
  if (what == wanted::nameservers || what == wanted::datacenters)
    return "";  // their key has no name
  const std::string_view start = asked.tag.empty() ? asked.name : asked.tag;
  return m::folded(start.substr(0, start.find('.')));
}

bool may_lack_rows(const m::QueryMeta& meta) {
  return meta.failover_failed() || meta.peer_synced_until() != 0 ||
         !meta.gaps().unreachable().empty() || !meta.gaps().denied().empty();
}

m::failure missing_result(const m::QueryMeta& meta) {
  if (meta.failover_failed())
    return {m::errc::no_server,
            "a service has no healthy instance, and a datacenter in its failover metadata or "
            "prepared query is unknown or unreachable"};
  if (may_lack_rows(meta))
    return {m::errc::no_server, "no current result from another datacenter or a peer"};
  return {m::errc::unavailable, "no current result"};
}

m::failure lookup_timeout() {
  return {m::errc::timed_out, "the lookup timed out"};
}

m::ServiceSelection::By selected_by(asked_kind kind) {
  if (kind == asked_kind::connect || kind == asked_kind::virtual_ip)
    return m::ServiceSelection::CONNECT;
  return kind == asked_kind::ingress ? m::ServiceSelection::INGRESS : m::ServiceSelection::NAME;
}

m::LookupOptions lookup_options_of(const asked_name& asked) {
  m::LookupOptions options;
  options.set_allow_partial(true);
  options.set_deadline_ms(limits::lookup_dns_deadline.count());
  if (m::is_source_list(asked.datacenter))
    m::add_sources(asked.datacenter, {}, *options.mutable_sources());
  return options;
}

template <class Reply>
bool is_from_peer([[maybe_unused]] const Reply& reply) {
  if constexpr (requires { reply.peer(); })
    return !reply.peer().empty();
  else
    return false;
}

// A server that knows no other datacenter leaves the service's failover targets in its response.
template <class Reply>
bool skips_failover([[maybe_unused]] const Reply& reply, [[maybe_unused]] const std::string& own) {
  using namespace actors::router;
  if constexpr (requires { reply.elsewhere(); })
    return m::goes_elsewhere(reply) &&
           names_unknown_datacenter(named_failover(reply.elsewhere()), {own});
  else
    return false;
}

}  // namespace

struct dns_lane::lookup {
  std::string key;
  wanted what = wanted::nothing;
  asked_name asked;
  named_address client;
  std::string token;
  time_point began;
  std::uint64_t epoch = 0;    // see stale_fallback
  bool awaits_token = false;  // so an empty result proves nothing
};

void dns_lane::set_key(wanted what) {
  write_key(key_, what, asked_, client_, token_);
}

// For key_. Null: the caller is to wait for its search.
m::result<dns_lane::shared_findings> dns_lane::find_or_search(wanted what) {
  const auto [search, is_new] = searches_.try_emplace(key_, row_search{began_, {}, {}});
  if (!is_new)
    return search->second.is_overdue ? while_overdue(key_) : shared_findings();
  // Overdue searches go on without queries, so the limit on those does not bound them.
  if (searches_.size() > limits::dns_questions_waiting_max * settings_.limit_factor) {
    searches_.erase(search);
    if (auto rows = is_out_of_touch() ? last_result(key_) : nullptr)
      return rows;
    m::limit_reached<"dns_questions_waiting_max">();
    return m::failure{m::errc::overloaded, "too many lookups"};
  }
  auto& added = search->second;
  if (actors::completes(actors::fault_area::dns, "a lookup", [&] { resolve_and_ask(what, added); }))
    return shared_findings();
  searches_.erase(search);
  return actors::internal_error();
}

template <class Query>
Query dns_lane::read_query(const lookup& sent) const {
  Query query;
  if (!sent.token.empty() || settings_.tokens)
    query.mutable_context()->set_token(sent.token);
  query.mutable_context()->set_datacenter(m::folded(asked_.datacenter));
  // A resolver gives up before rpc_hold_timeout.
  query.mutable_context()->set_fails_fast(!query.context().datacenter().empty());
  auto& options = *query.mutable_options();
  if (settings_.allow_stale) {
    options.set_consistency(m::STALE);
    options.set_max_stale_ms(settings_.max_stale.count());
  }
  return query;
}

template <class Step>
void dns_lane::isolate(const lookup& sent, Step step) {
  if (!actors::completes(actors::fault_area::dns, "a lookup", step))
    finish(sent.key, actors::internal_error());
}

template <class Digest>
void dns_lane::on_reply(const shared_lookup& sent, const Digest& digest,
                        const shared_findings& known, typename Digest::reply& reply) {
  auto meta = std::move(*reply.mutable_meta());
  if (meta.last_contact_ms() > stale_after_ms)
    stale_answers_.add();
  if (meta.has_encoded()) {
    if (known && known->digest == meta.encoded().digest())
      return on_rows(*sent, known, meta);
    if constexpr (requires { digest.only_passing; }) {
      if (known && on_list(sent, *known, digest.only_passing, meta))
        return;
    }
    if (const auto read = actors::decode_answer(meta.encoded(), reply); !read)
      return on_failure(*sent, read.error());
  }
  if (skips_failover(reply, settings_.datacenter))
    meta.set_failover_failed(true);
  // A peer's datacenter may have this one's name.
  if (settings_.uses_wan_addresses)
    use_wan_addresses(
        reply,
        !sent->asked.peer.empty() || is_from_peer(reply) ? std::string() : settings_.datacenter,
        m::wan::reader::dns);
  m::result<findings> rows = digest(reply);
  if (!rows)
    return on_failure(*sent, rows.error());
  rows->digest = meta.encoded().digest();
  on_rows(*sent, std::make_shared<const findings>(*std::move(rows)), meta);
}

template <class Target, class Query, class Digest>
void dns_lane::ask_for_rows(const Target& asked, Query query, const shared_lookup& sent,
                            const Digest& digest) {
  constexpr bool takes_lists = requires {
    digest.only_passing;
  };
  auto known = kept_.to_compare(sent->key);
  if (known) {
    query.mutable_context()->set_takes_encoded(true);
    query.mutable_context()->set_known_digest(known->digest);
  }
  if (known && takes_lists) {
    auto& context = *query.mutable_context();
    // The request cache has the rows anyway. The router would keep them only for this lookup.
    if constexpr (std::is_same_v<Target, actors::request_cache_actor>) {
      context.set_takes_rows(true);
    } else if (known->origin) {
      context.mutable_delta()->set_base(known->digest);
      context.mutable_delta()->set_datacenter(context.datacenter());
    }
  }
  request(asked, caf::infinite, std::move(query))
      .then(
          [this, sent, digest, known = std::move(known)](typename Digest::reply& reply) {
            isolate(*sent, [&] { on_reply(sent, digest, known, reply); });
          },
          [this, sent](const caf::error& why) { on_failure(*sent, actors::from_caf(why)); });
}

namespace {

struct digest_instances {
  using reply = m::ServiceHealth;
  bool only_passing;
  std::string port;
  m::Locality agent;
  findings operator()(const reply& rows) const {
    return found_instances(rows, only_passing, port, agent);
  }
};

struct digest_virtual {
  using reply = m::ServiceHealth;
  std::string service;
  findings operator()(const reply& rows) const { return found_virtual(rows, service); }
};

struct digest_nameservers {
  using reply = m::ServiceHealth;
  findings operator()(const reply& rows) const { return found_nameservers(rows); }
};

struct digest_node {
  using reply = m::NodeServices;
  findings operator()(const reply& rows) const { return found_node(rows); }
};

struct digest_query {
  using reply = m::PreparedQueryResult;
  // There is such a query, but it cannot be asked: that is not the same as no such name.
  m::result<findings> operator()(const reply& rows) const {
    if (!rows.refused().empty())
      return m::failure{m::errc::failed, rows.refused()};
    return found_by_query(rows);
  }
};

}  // namespace

// A result is kept under the permissions that its token had before the request, so these come
// first.
void dns_lane::resolve_and_ask(wanted what, row_search& search) {
  auto sent = std::make_shared<lookup>();
  // Before the token is read, since it may arrive at any moment.
  const bool awaits_token = needs_.awaits_token && *needs_.awaits_token && token_.empty() &&
                            settings_.tokens &&
                            settings_.tokens->get(actors::agent_token::dns).empty();
  *sent = {key_, what, asked_, client_, token_.empty() ? settings_.token() : token_, began_};
  sent->awaits_token = awaits_token;
  if (!serves_stale())
    return ask(sent);
  const auto admit = [this](lookup& it) {
    const auto admitted =
        needs_.fallback->begin(without_client(it.key), it.token, settings_, is_out_of_touch());
    it.epoch = admitted.epoch;
    return admitted.timeout;
  };
  const bool resolves =
      sent->token != invalid_token_ && needs_.fallback->needs_resolution(sent->token);
  search.stale_at = search.began + admit(*sent);
  tick_.fire_by(search.stale_at);
  if (!resolves)
    return ask(sent);
  m::AclRightsQuery query;
  query.mutable_context()->set_token(sent->token);
  query.mutable_options()->mutable_cache()->set_must_revalidate(true);
  request(needs_.cache, caf::infinite, std::move(query))
      .then(
          [this, sent, admit](const m::AclRights&) {
            admit(*sent);
            if (sent->epoch == 0)
              invalid_token_ = sent->token;
            asked_ = sent->asked;
            isolate(*sent, [&] { ask(sent); });
          },
          [this, sent](const caf::error& why) { on_failure(*sent, actors::from_caf(why)); });
}

void dns_lane::ask(const shared_lookup& sent) {
  const auto what = sent->what;
  if (what == wanted::node) {
    auto query = read_query<m::NodeServicesQuery>(*sent);
    query.set_node(asked_.name);
    query.mutable_options()->set_peer(asked_.peer);
    return ask_for_rows(node_.router, std::move(query), sent, digest_node{});
  }
  if (what == wanted::pointers) {
    auto search = std::make_shared<pointer_search<dns_lane>>(
        *this, node_.router, read_query<m::NodesQuery>(*sent), asked_.address);
    return search->run([this, sent](m::result<findings> rows, const m::QueryMeta& meta) {
      if (rows)
        on_rows(*sent, std::make_shared<const findings>(*std::move(rows)), meta);
      else
        on_failure(*sent, rows.error());
    });
  }
  if (what == wanted::nameservers) {
    auto query = read_query<m::ServiceHealthQuery>(*sent);
    query.mutable_selection()->set_service(servers_service);
    query.mutable_context()->clear_datacenter();
    return ask_for_rows(node_.router, std::move(query), sent, digest_nameservers{});
  }
  if (what == wanted::datacenters)
    return ask_for_datacenters(sent);
  if (what == wanted::query) {
    auto query = read_query<m::PreparedQueryExecute>(*sent);
    query.set_id_or_name(asked_.name);
    auto& options = *query.mutable_options()->mutable_lookup() = lookup_options_of(asked_);
    query.mutable_datacenters()->Swap(options.mutable_sources());
    query.set_agent_node(settings_.node_name);
    query.set_source_address(address_text(sent->client));
    return ask_for_rows(node_.router, std::move(query), sent, digest_query{});
  }
  ask_for_instances(sent);
}

void dns_lane::ask_for_datacenters(const shared_lookup& sent) {
  auto query = read_query<m::DatacentersQuery>(*sent);
  query.mutable_context()->clear_datacenter();
  request(node_.router, caf::infinite, std::move(query))
      .then(
          [this, sent](const m::Datacenters& known) {
            auto rows = std::make_shared<findings>();
            rows->datacenters.assign(known.names().begin(), known.names().end());
            on_rows(*sent, rows, {});
          },
          [this, sent](const caf::error& why) { on_failure(*sent, actors::from_caf(why)); });
}

void dns_lane::ask_for_instances(const shared_lookup& sent) {
  auto query = read_query<m::ServiceHealthQuery>(*sent);
  auto& selection = *query.mutable_selection();
  selection.set_service(asked_.name);
  selection.set_by(selected_by(asked_.kind));
  selection.set_peer(asked_.peer);
  if (!asked_.tag.empty())
    selection.add_tags(asked_.tag);
  query.set_or_elsewhere(selection.by() == m::ServiceSelection::NAME && asked_.datacenter.empty() &&
                         asked_.peer.empty());
  if (m::is_source_list(asked_.datacenter) && asked_.kind != asked_kind::virtual_ip)
    *query.mutable_options()->mutable_lookup() = lookup_options_of(asked_);
  query.set_with_locality_mode(settings_.prioritize_by_locality);
  query.set_only_virtual_ip(asked_.kind == asked_kind::virtual_ip);
  if (query.only_virtual_ip())
    ask_by_cache(std::move(query), sent, digest_virtual{asked_.name});
  else
    ask_by_cache(std::move(query), sent,
                 digest_instances{settings_.only_passing, asked_.port, settings_.locality});
}

template <class Query, class Digest>
void dns_lane::ask_by_cache(Query query, const shared_lookup& sent, const Digest& digest) {
  if (!settings_.use_cache || !needs_.cache)
    return ask_for_rows(node_.router, std::move(query), sent, digest);
  query.mutable_options()->mutable_cache()->set_use(true);
  query.mutable_options()->mutable_cache()->set_max_age_s(settings_.cache_age_max.count());
  ask_for_rows(needs_.cache, std::move(query), sent, digest);
}

// False: the response at hand is no large list.
bool dns_lane::on_list(const shared_lookup& sent, const findings& known, bool only_passing,
                       m::QueryMeta& meta) {
  const auto attached = actors::attached_list(*this);
  if (!attached && meta.encoded().list_field() == 0)
    return false;
  instance_rules rules{only_passing, sent->asked.port, {}, settings_.locality};
  if (settings_.uses_wan_addresses)
    rules.wan_outside = sent->asked.peer.empty() ? settings_.datacenter : std::string_view();
  auto rows = attached ? found_in_list(*attached, known, rules)
                       : found_in_list(meta.encoded(), known, rules);
  if (!rows) {
    kept_.forget(sent->key);
    asked_ = sent->asked;
    ask(sent);
    return true;
  }
  m::ServiceHealth head;
  head.set_elsewhere(rows->origin->elsewhere);
  if (skips_failover(head, settings_.datacenter))
    meta.set_failover_failed(true);
  on_rows(*sent, std::make_shared<const findings>(*std::move(rows)), meta);
  return true;
}

void dns_lane::on_rows(const lookup& sent, shared_findings rows, const m::QueryMeta& meta) {
  if (sent.awaits_token && rows->is_empty())
    return finish(sent.key, m::failure{m::errc::unavailable, "the DNS token is not known yet"});
  if (meta.filtered() && rows->is_empty() && sent.what == wanted::instances &&
      sent.token == settings_.token())
    dns_health::on_hidden(now());
  const bool is_superseded =
      serves_stale() &&
      !needs_.fallback->record(without_client(sent.key), sent.epoch, result_of(sent, rows, meta));
  // Responses of current servers may overtake each other, which is no outage.
  const bool goes_back = is_superseded && actors::age_of(meta) > limits::dns_stale_after;
  if (!meta.gaps().denied().empty() && rows->is_empty()) {
    rows = nullptr;
  } else if (goes_back || (may_lack_rows(meta) && rows->is_empty())) {
    rows = last_result(sent.key);
  } else if (const std::chrono::seconds age(meta.cache_age_s());
             age > 0s && settings_.allow_stale) {
    // The request cache has lost touch with the servers.
    const bool is_usable =
        !rows->is_empty() && (settings_.max_stale <= 0s || age <= settings_.max_stale);
    rows = is_usable ? std::make_shared<const findings>(as_stale(*rows, age)) : nullptr;
  }
  if (!rows)
    return finish(sent.key, missing_result(meta));
  finish(sent.key, std::move(rows));
}

void dns_lane::on_failure(const lookup& sent, const m::failure& why) {
  // Its search has timed out, and a later one has a request of its own.
  if (now() - sent.began > limits::dns_answer_timeout && actors::means_outage(why)) {
    const auto search = searches_.find(sent.key);
    if (search == searches_.end() || search->second.began > sent.began)
      return;
  }
  if (serves_stale())
    needs_.fallback->record_failure(without_client(sent.key), why, now());
  // As in Consul: a resolver's search list puts any label in a datacenter's place.
  const bool is_absent =
      why.code == m::errc::not_found ||
      (why.code == m::errc::no_path && !is_configured_datacenter(settings_, sent.asked.datacenter));
  auto rows = actors::means_outage(why) ? last_result(sent.key) : nullptr;
  if (rows && !(is_absent && rows->is_empty()))
    return finish(sent.key, std::move(rows));
  if (!is_absent)
    return finish(sent.key, why);
  if (serves_stale())
    needs_.fallback->record_absence(without_client(sent.key), sent.epoch,
                                    {first_label(sent.what, sent.asked), "", sent.began});
  finish(sent.key, nothing_);
}

void dns_lane::finish(const std::string& key, const m::result<shared_findings>& rows) {
  auto ended = searches_.extract(key);
  if (ended.empty())
    return;
  // What is not there may be there the next moment: that is asked again. So is a prepared query,
  // which gives its instances in another order each time.
  if (rows && !(*rows)->of_query && !(*rows)->is_empty() && ended.mapped().may_cache)
    kept_.keep(key, *rows, ended.mapped().began);
  release(ended.mapped(), rows);
}

// -- stale responses ---------------------------------------------------------------------

lookup_result dns_lane::result_of(const lookup& sent, shared_findings rows,
                                  const m::QueryMeta& meta) const {
  lookup_result result{.rows = std::move(rows),
                       .as_of = sent.began - actors::age_of(meta),
                       .position = actors::position_of(meta),
                       .failover_failed = meta.failover_failed(),
                       .label = first_label(sent.what, sent.asked),
                       .may_lack_rows = may_lack_rows(meta)};
  const bool is_query = sent.what == wanted::query;
  if (meta.has_gaps() || (!is_query && sent.what != wanted::instances && sent.what != wanted::node))
    return result;
  const auto& asked = sent.asked;
  result.subject =
      place_name(asked.datacenter.empty() ? settings_.datacenter : asked.datacenter, asked.peer);
  result.is_failover = !result.rows->place.empty() && result.rows->place != result.subject;
  if (result.is_failover)
    result.subject = result.rows->place;
  result.subject += static_cast<char>(is_query ? asked_kind::service : asked.kind);
  append_lower(result.subject, is_query ? result.rows->service : asked.name);
  result.is_whole = !is_query && asked.tag.empty() && asked.port.empty();
  if (!is_query && !asked.tag.empty())
    result.tag = tag_hash(asked.tag);
  return result;
}

dns_lane::shared_findings dns_lane::last_result(const std::string& key) const {
  return serves_stale() ? needs_.fallback->find(without_client(key), settings_, now()) : nullptr;
}

// Null: there is no last result, and the servers may only be slow.
m::result<dns_lane::shared_findings> dns_lane::while_overdue(const std::string& key) {
  auto rows = last_result(key);
  if (rows)
    kept_.keep(key, rows, now());
  else if (is_out_of_touch())
    return lookup_timeout();
  return rows;
}

// The requests stay in flight, and their responses end the stale ones.
void dns_lane::release_overdue() {
  const auto at = now();
  auto next = time_point::max();
  std::vector<std::string> due;
  for (const auto& [key, search] : searches_) {
    if (search.stale_at > at)
      next = std::min(next, search.stale_at);
    else if (!search.is_overdue || !search.questions.empty() || !search.targets.empty())
      due.push_back(key);
  }
  tick_.fire_by(std::max(next, at + stale_timer_resolution));
  for (const auto& key : due) {
    auto& search = searches_.at(key);
    if (!std::exchange(search.is_overdue, true))
      needs_.fallback->record_failure(without_client(key), lookup_timeout(), at);
    if (const auto rows = while_overdue(key); !rows || *rows)
      release(search, rows);
  }
}

void dns_lane::end_late_searches(time_point at) {
  std::vector<std::string> late;
  for (const auto& [key, search] : searches_)
    if (at - search.began > limits::dns_answer_timeout)
      late.push_back(key);
  for (const auto& key : late) {
    for (auto left = searches_.at(key).questions.size(); left > 0; --left)
      m::limit_reached<"dns_answer_timeout">();
    finish(key, lookup_timeout());
  }
}

}  // namespace troupe::gateway::dns
