#include "gateway/xds/ads/ads_actor.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <caf/actor_clock.hpp>

#include "actors/authorization/access_changes.hpp"
#include "actors/authorization/acl_outage.hpp"
#include "actors/authorization/authorize.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster_view/seen_state.hpp"
#include "actors/problems/agent_rules.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/isolation.hpp"
#include "gateway/xds/ads/ads_stream.hpp"
#include "gateway/xds/ads/catalog_records.hpp"
#include "gateway/xds/ads/report_writer.hpp"
#include "gateway/xds/ads/stream_tokens.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/proxyless.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds {

namespace {

namespace m = messages;
using namespace std::chrono_literals;

// Then the thread's connections have their turn.
constexpr std::size_t builds_per_turn = 16;
constexpr auto ads_tick_interval = 1s;
// A burst of ACL changes costs one review of the tokens.
constexpr auto review_delay = 20ms;
// A follower may not have applied a registration yet.
constexpr auto registration_grace = 1s;

class ads final : public ads_base {
 public:
  ads(caf::actor_config& config, const actors::node_context& node, ads_settings settings)
      : io_actor(config, node), settings_(std::move(settings)) {
    register_stream_metrics();
  }

  const char* name() const override { return "xds"; }
  behavior_type make_behavior() override {
    access_changes_ = actors::on_access_change(
        *this, [this] { once(is_review_due_, review_delay, &ads::review_tokens); });
    return {
        // From the gateway.
        [this](const m::XdsStatusQuery& query) { return on_status(query); },
    };
  }

  void on_exit() override {
    has_exited_ = true;
    access_changes_.reset();
    streams_.clear();
    settings_ = {};
  }

  // -- from the calls' handlers --

  stream_id open(grpc::call& call, protocol_variant variant) {
    if (has_exited_) {
      call.finish({grpc::status_code::unavailable, "the agent is shutting down"});
      return 0;
    }
    streams_.try_emplace(++last_id_, call, variant);
    once(is_tick_due_, ads_tick_interval, &ads::on_tick);
    return last_id_;
  }

  // An exception ends the stream, so nothing half built is sent.
  template <class Step>
  void isolate(stream_id id, Step step) {
    if (!actors::completes(actors::fault_area::xds, "a stream", step))
      end(id, actors::internal_error());
  }

  void on_message(stream_id id, std::string_view message) {
    auto* entry = find(id);
    if (entry == nullptr)
      return;
    if (const auto taken = entry->stream.on_message(message); !taken)
      return end(id, taken.error());
    if (entry->phase == stage::opened)
      return begin(id, *entry);
    if (entry->stream.client().is_proxyless && entry->phase != stage::resolving_token)
      follow_services(id, *entry);
    flush(id);
  }

  void flush(stream_id id) {
    auto* entry = find(id);
    if (entry == nullptr || entry->awaits_services)
      return;
    isolate(id, [&] {
      if (entry->stream.flush(now(), pool_))
        waiting_.insert(id);
    });
  }

  // Sends nothing: a handler may be destroyed while the node shuts down.
  void forget(stream_id id) {
    const auto* entry = find(id);
    if (entry == nullptr)
      return;
    if (entry->ticket != 0)
      cancelled_.push_back(entry->ticket);
    catalog_.unsubscribe(entry->stream.client().node_name, id);
    tokens_.remove(entry->token, id);
    streams_.erase(id);
  }

 private:
  enum class stage : std::uint8_t { opened, resolving_token, finding_record, following };
  struct served {
    served(grpc::call& call, protocol_variant variant) : stream(call, variant) {}

    ads_stream stream;
    stage phase = stage::opened;
    std::string token;
    record_ptr record;                  // null for a local proxy
    std::vector<std::string> services;  // of a proxyless client, as in `record`
    bool awaits_services = false;       // else it would be told that a new one does not exist
    bool is_from_catalog = false;
    std::string version;
    std::uint64_t ticket = 0;  // of the current query; a response to any other one is outdated
    ads_stream::time_point began;
  };
  struct due_build {
    stream_id id = 0;
    std::uint64_t ticket = 0;
    m::ProxyUpdate found;
  };

  caf::result<m::XdsStatus> on_status(const m::XdsStatusQuery& query) {
    const auto who = tokens_.caller_of(query.context().token());
    if (!who)
      return actors::to_caf(who.error());
    m::XdsStatus out;
    for (const auto& [id, entry] : streams_) {
      if (!entry.stream.is_admitted() ||
          (!query.proxy_id().empty() && query.proxy_id() != entry.stream.client().id))
        continue;
      if (!*who || entry.stream.is_visible_to(**who))
        *out.add_streams() = entry.stream.status(node_.name, now());
      else
        out.set_filtered(actors::is_named(**who));
    }
    return out;
  }

  void on_tick() {
    const bool had_streams = !streams_.empty();
    for (const auto ticket : std::exchange(cancelled_, {}))
      cancel(settings_.configs, ticket);
    review_tokens();
    shed_if_outdated();
    watch_catalog();
    for (const auto id : std::exchange(retrying_, {}))
      isolate(id, [&] { advance(id); });
    for (const auto id : std::exchange(waiting_, {}))
      flush(id);
    report_rejections();
    if (had_streams || !reports_.is_empty())
      once(is_tick_due_, ads_tick_interval, &ads::on_tick);
  }

  void report_rejections() {
    std::vector<actors::condition> found;
    for (const auto& [id, entry] : streams_) {
      // Any reader can be a proxyless client of any name.
      if (!entry.stream.is_admitted() || entry.stream.client().is_proxyless)
        continue;
      const auto status = entry.stream.status(node_.name, now());
      if (auto failing = actors::problems::xds_condition(status))
        found.push_back(*std::move(failing));
      if (entry.stream.kind() == "api-gateway")
        reports_.observe(status, entry.token);
    }
    conditions_ = node_.conditions->hold(std::move(found));
    write_reports(*this, node_.router, reports_);
  }

  // A catalog proxy can use any server. If none has a leader, it keeps its configuration.
  void shed_if_outdated() {
    if (node_.seen->age() < grpc::outdated_server_grace)
      return;
    std::vector<stream_id> due;
    for (const auto& [id, entry] : streams_) {
      if (entry.is_from_catalog && now() - entry.began >= grpc::outdated_server_grace)
        due.push_back(id);
    }
    for (const auto id : due)
      end(id, actors::outdated_failure());
  }

  void review_tokens() { tokens_.review_all(); }

  // False: the stream has ended, or the servers cannot be asked.
  bool is_authorized(stream_id id, const m::result<actors::caller_ptr>& who) {
    auto* entry = find(id);
    if (entry == nullptr)
      return false;
    const auto allowed = who ? entry->stream.admit(who->get()) : m::result<void>(who.error());
    if (allowed)
      return true;
    if (const auto why = actors::unless_outage(allowed.error()); why.code == m::errc::forbidden)
      end(id, why);
    return false;
  }

  // -- from the first request to the first query --

  void begin(stream_id id, served& entry) {
    entry.phase = stage::resolving_token;
    entry.began = now();
    entry.token = entry.stream.presented_token();
    if (entry.token.empty() && settings_.tokens)
      entry.token = settings_.tokens->get(actors::agent_token::default_);
    const auto proceed = [this, id] {
      auto* resolved = find(id);
      if (resolved == nullptr)
        return;
      resolved->phase = stage::finding_record;
      tokens_.add(resolved->token, id);
      isolate(id, [&] { advance(id); });
    };
    if (node_.access &&
        (node_.access->needs_resolution(entry.token) || !tokens_.caller_of(entry.token)))
      tokens_.resolve(entry.token, proceed);
    else
      proceed();
  }

  void advance(stream_id id) {
    auto* entry = find(id);
    if (entry == nullptr)
      return;
    if (entry->phase == stage::following)
      return entry->ticket == 0 ? poll(id, *entry) : void();
    if (!is_authorized(id, tokens_.caller_of(entry->token)))
      return retry_later(id);
    const auto& client = entry->stream.client();
    if (client.is_proxyless)
      return follow_services(id, *entry);
    if (client.node_name.empty() || m::folded(client.node_name) == m::folded(node_.name))
      return find_local(id, client.id);
    if (node_.leads == nullptr)
      return end(id, {m::errc::conflict, "node.metadata.node_name names another node, " +
                                             m::go_quote(client.node_name) +
                                             "; only a server configures its proxies"});
    // It may have a newer configuration from another server. A new proxy has nothing to lose.
    if (entry->stream.is_resumed() && node_.seen->age() > 0s)
      return end(id, actors::outdated_failure());
    entry->is_from_catalog = true;
    catalog_.subscribe(client.node_name, client.id, id);
    watch_catalog();
    on_catalog_change(id);
  }

  void find_local(stream_id id, const std::string& proxy_id) {
    auto lookup = actors::as_this_node<m::LocalServiceQuery>();
    lookup.set_service_id(proxy_id);
    request(settings_.registry, caf::infinite, std::move(lookup))
        .then(
            [this, id](const m::LocalService& found) {
              isolate(id, [&] { follow(id, found.service()); });
            },
            [this, id, proxy_id](const caf::error& error) {
              auto why = actors::from_caf(error);
              if (why.code == m::errc::not_found)
                why.detail = "no proxy with the service ID " + m::go_quote(proxy_id) +
                             " is registered on this agent";
              end(id, why);
            });
  }

  void watch_catalog() {
    for (const auto ticket : catalog_.take_cancelled())
      cancel(node_.router, ticket);
    for (auto& query : catalog_.take_queries(now())) {
      const auto node = query.node();
      const auto ticket = query.context().ticket();
      request(node_.router, caf::infinite, std::move(query))
          .then(
              [this, node, ticket](m::NodeServices& response) {
                for (const auto id : catalog_.on_response(node, ticket, std::move(response)))
                  isolate(id, [&] { on_catalog_change(id); });
                watch_catalog();
              },
              [this, node, ticket](const caf::error& why) {
                catalog_.on_failure(node, ticket, actors::from_caf(why), now());
              });
    }
  }

  void on_catalog_change(stream_id id) {
    auto* entry = find(id);
    if (entry == nullptr)
      return;
    const auto& client = entry->stream.client();
    const auto record = entry->record = catalog_.find(client.node_name, client.id);
    if (record)
      return follow(id, *record);
    if (entry->phase == stage::finding_record &&
        (!catalog_.knows(client.node_name) || now() < entry->began + registration_grace))
      return retry_later(id);
    end(id,
        {m::errc::not_found, "no proxy with the service ID " + m::go_quote(client.id) +
                                 " is registered on the node " + m::go_quote(client.node_name)});
  }

  template <class Record>
  static m::result<void> take_identity(ads_stream& stream, const Record& record) {
    return stream.identify_as(record.kind(), record.kind() == "connect-proxy"
                                                 ? record.proxy().destination_service_name()
                                                 : record.service());
  }

  // The token is checked first, so that a refusal reveals nothing more about the service.
  template <class Record>
  void follow(stream_id id, const Record& record) {
    auto* entry = find(id);
    if (entry == nullptr)
      return;
    const auto is_served = take_identity(entry->stream, record);
    if (!is_authorized(id, tokens_.caller_of(entry->token)) && find(id) == nullptr)
      return;
    if (!is_served)
      return end(id, is_served.error());
    poll(id, *entry);
  }

  void follow_services(stream_id id, served& entry) {
    auto services = entry.stream.wanted_services();
    if (services == entry.services)
      return;
    entry.services = std::move(services);
    entry.record = std::make_shared<const m::NodeService>(m::proxyless_record(entry.services));
    entry.awaits_services = true;
    if (is_authorized(id, tokens_.caller_of(entry.token)) || find(id) != nullptr)
      poll(id, entry);
  }

  // -- configurations --

  // The configs actor authorizes each query and each response itself.
  void poll(stream_id id, served& entry) {
    if (entry.ticket != 0)
      cancel(settings_.configs, entry.ticket);
    entry.phase = stage::following;
    entry.ticket = actors::new_query_ticket();
    m::ProxyUpdateQuery update;
    update.set_takes_endpoints(entry.stream.takes_endpoints());
    auto& query = *update.mutable_query();
    query.mutable_context()->set_token(entry.token);
    query.mutable_context()->set_ticket(entry.ticket);
    query.set_hash(entry.version);
    query.set_running(entry.stream.keeps_unknown());
    if (entry.record)
      *query.mutable_service() = *entry.record;
    else
      query.set_proxy_id(entry.stream.client().id);
    request(settings_.configs, caf::infinite, std::move(update))
        .then(
            [this, id, ticket = entry.ticket](m::ProxyUpdate& found) {
              builds_.push_back({id, ticket, std::move(found)});
              once(is_build_due_, 0s, &ads::build_some);
            },
            [this, id, ticket = entry.ticket](const caf::error& why) {
              isolate(id, [&] { on_failure(id, ticket, actors::from_caf(why)); });
            });
  }

  served* take_query(stream_id id, std::uint64_t ticket) {
    auto* entry = find(id);
    if (entry == nullptr || entry->ticket != ticket)
      return nullptr;
    entry->ticket = 0;
    return entry;
  }

  void build_some() {
    for (std::size_t built = 0; built < builds_per_turn && !builds_.empty(); ++built) {
      auto due = std::move(builds_.front());
      builds_.pop_front();
      auto* entry = take_query(due.id, due.ticket);
      isolate(due.id, [&] {
        if (entry != nullptr && due.found.has_config())
          on_config(due.id, *entry, due.found.config());
        else if (entry != nullptr)
          on_endpoints(due.id, *entry, due.found);
      });
    }
    if (!builds_.empty())
      once(is_build_due_, 0s, &ads::build_some);
  }

  void on_config(stream_id id, served& entry, const m::ProxyConfig& config) {
    if (!entry.stream.client().is_proxyless) {
      if (const auto is_served = take_identity(entry.stream, config.service()); !is_served)
        return end(id, is_served.error());
    }
    if (!entry.stream.is_admitted() && !is_authorized(id, tokens_.caller_of(entry.token)))
      return retry_later(id);
    if (std::exchange(entry.version, config.version()) != config.version())
      entry.stream.apply(config, pool_, now());
    entry.awaits_services = false;
    poll(id, entry);
    flush(id);
  }

  void on_endpoints(stream_id id, served& entry, m::ProxyUpdate& update) {
    entry.version = entry.stream.apply_endpoints(update, pool_) ? update.version() : std::string();
    poll(id, entry);
    flush(id);
  }

  void on_failure(stream_id id, std::uint64_t ticket, const m::failure& why) {
    auto* entry = take_query(id, ticket);
    if (entry == nullptr)
      return;
    if (why.code == m::errc::forbidden || why.code == m::errc::not_found ||
        why.code == m::errc::too_many_requests)
      return end(id, why);
    entry->version.clear();
    entry->stream.on_no_config(why, pool_);
    retry_later(id);
    flush(id);
  }

  // -- helpers --

  served* find(stream_id id) {
    const auto found = streams_.find(id);
    return found == streams_.end() ? nullptr : &found->second;
  }

  void retry_later(stream_id id) { retrying_.insert(id); }

  void end(stream_id id, const m::failure& why) {
    if (auto* entry = find(id))
      entry->stream.finish(why);
    forget(id);
  }

  template <class Handle>
  void cancel(const Handle& at, std::uint64_t ticket) {
    m::CancelQuery message;
    message.set_ticket(ticket);
    send(at, std::move(message));
  }

  // Runs `step` after the delay, unless it is already due.
  void once(bool& is_due, std::chrono::nanoseconds delay, void (ads::*step)()) {
    if (std::exchange(is_due, true))
      return;
    auto work = [this, alive = caf::strong_actor_ptr(ctrl()), &is_due, step] {
      is_due = false;
      if (!has_exited_)
        (this->*step)();
    };
    if (delay == 0s)
      home().post(std::move(work));
    else
      after(delay, std::move(work));
  }

  ads_settings settings_;
  actors::access_control::subscription access_changes_;
  resource_pool pool_;
  rejection_reports reports_;
  actors::held_conditions conditions_;
  catalog_records catalog_;
  std::map<stream_id, served> streams_;
  stream_tokens tokens_{*this, settings_,
                        [this](stream_id id, const auto& who) { is_authorized(id, who); }};
  std::deque<due_build> builds_;
  std::set<stream_id> retrying_;
  std::set<stream_id> waiting_;  // for an ACK or a time
  std::vector<std::uint64_t> cancelled_;
  stream_id last_id_ = 0;
  bool is_tick_due_ = false;
  bool is_review_due_ = false;
  bool is_build_due_ = false;
  bool has_exited_ = false;
};

class ads_call final : public grpc::call_handler {
 public:
  ads_call(std::shared_ptr<ads> service, grpc::call& call, protocol_variant variant)
      : service_(std::move(service)), call_(call), id_(service_->open(call, variant)) {}
  ~ads_call() override { service_->forget(id_); }
  ads_call(const ads_call&) = delete;
  ads_call& operator=(const ads_call&) = delete;

  void on_message(std::string_view message) override {
    service_->isolate(id_, [&] { service_->on_message(id_, message); });
  }
  void on_half_close() override {
    service_->forget(id_);
    call_.finish({});
  }
  void on_writable() override { service_->flush(id_); }

 private:
  std::shared_ptr<ads> service_;
  grpc::call& call_;
  stream_id id_;
};

}  // namespace

caf::actor start(const actors::node_context& node, ads_settings settings,
                 grpc::method_table& methods) {
  const auto handle = node.own(node.system->spawn<ads>(node, std::move(settings)));
  const std::shared_ptr<ads> service(
      static_cast<ads*>(caf::actor_cast<caf::abstract_actor*>(handle)), [handle](ads*) {});
  const auto method_for = [&service](protocol_variant variant) -> grpc::method {
    return [service, variant](grpc::call& call) {
      return std::make_unique<ads_call>(service, call, variant);
    };
  };
  const std::string prefix = "/envoy.service.discovery.v3.AggregatedDiscoveryService/";
  methods[prefix + "DeltaAggregatedResources"] = method_for(protocol_variant::delta);
  methods[prefix + "StreamAggregatedResources"] = method_for(protocol_variant::sotw);
  return caf::actor_cast<caf::actor>(handle);
}

}  // namespace troupe::gateway::xds
