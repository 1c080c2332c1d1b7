#include "deploy/agent/kubernetes_sync/catalog_node.hpp"

#include <utility>

#include <fmt/core.h>

#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::agent::kubernetes_sync {

using namespace std::chrono_literals;
using gateway::cli::objects_in;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

namespace protocol = messages::kubernetes_sync;

namespace {

// Consul's mark of a lock's key, without which a replica of an earlier version does not take it.
constexpr std::uint64_t lock_flags = 3304740253564472344;

std::string readiness_check_id(const std::string& instance) {
  return instance + ":ready";
}

void add_operations(const write_batch& batch, const std::string& node, messages::TxnOps& all) {
  const auto add_service = [&](const char* verb, const synced_instance& instance) {
    auto& op = *all.add_ops()->mutable_service();
    op.set_verb(verb);
    op.set_node(node);
    *op.mutable_service() = instance.service;
  };
  for (const auto& each : batch.written) {
    add_service("set", each);
    auto& op = *all.add_ops()->mutable_check();
    op.set_verb("set");
    auto& check = *op.mutable_check();
    check.set_node(node);
    check.set_check_id(readiness_check_id(each.service.id()));
    check.set_name("Kubernetes readiness");
    check.set_service_id(each.service.id());
    check.set_type(std::string(protocol::readiness_check_type));
    check.set_status(each.status);
    check.set_output(each.output);
  }
  for (const auto& each : batch.removed)
    add_service("delete", each);
}

std::string transaction_json(const messages::TxnOps& all) {
  std::string body;
  messages::json_writer out(body, false);
  out.begin_array();
  for (const auto& op : all.ops())
    out.message(op);
  out.end_array();
  return body;
}

}  // namespace

catalog_node::catalog_node(gateway::cli::api_client client, std::string name, int stop_descriptor)
    : client_(std::move(client)),
      context_{.descriptors = {stop_descriptor}},
      name_(std::move(name)),
      lock_key_(
          fmt::format("{}{}{}", protocol::lock_key_prefix, name_, protocol::lock_key_suffix)) {
  client_.never_stale();
  client_.mind(&context_);
}

void catalog_node::start_timeout() {
  context_.wait_at_most(10s);
}

result<void> catalog_node::ensure_node() {
  const auto gossip_check = "CheckID == " + std::string(messages::serf_health_id);
  const auto checks = client_.expect<gateway::cli::object_list>("GET", "/v1/health/node/" + name_,
                                                                {{"filter", gossip_check}});
  if (!checks)
    return checks.error();
  if (!checks->value.empty())
    return failure{errc::failed, "-node-name names an agent, which would remove the instances"};
  const boost::json::object node{
      {"Node", name_},
      {"Address", "127.0.0.1"},
      {"NodeMeta", boost::json::object{{"external-source", "kubernetes"}}},
      {"SkipNodeUpdate", true}};
  const auto made = client_.expect("PUT", "/v1/catalog/register", {}, boost::json::serialize(node));
  return made ? result<void>() : made.error();
}

// Unlike that of `troupe lock`, the session belongs to this node, so it needs no permission on an
// agent's. Fenced writes need no lock delay.
result<void> catalog_node::create_session() {
  if (auto exists = ensure_node(); !exists)
    return exists;
  const auto create = [this](std::chrono::seconds ttl) {
    const boost::json::object session{{"Name", "troupe sync kubernetes"},
                                      {"Node", name_},
                                      {"NodeChecks", boost::json::array()},
                                      {"TTL", fmt::format("{}s", ttl.count())},
                                      {"LockDelay", "0s"}};
    return client_.expect<boost::json::object>("PUT", "/v1/session/create", {},
                                               boost::json::serialize(session));
  };
  auto made = create(protocol::session_ttl);
  // The servers' session_ttl_min may be higher. An outage must not lengthen the next takeover.
  if (!made && made.error().http_status == 500 &&
      made.error().reason == messages::error_reason::none)
    made = create(15s);
  if (!made)
    return made.error();
  session_ = text_at(made->value, "ID");
  return {};
}

result<void> catalog_node::renew_session() {
  const auto renewed = client_.expect("PUT", "/v1/session/renew/" + session_, {}, {}, {200, 404});
  if (!renewed)
    return renewed.error();
  if (renewed->status == 200)
    return {};
  session_.clear();
  return failure{errc::conflict, "the lock's session was invalidated"};
}

// Empty if the key does not exist.
result<messages::KvEntry> catalog_node::read_lock(gateway::cli::api_client::parameters query) {
  const auto read = client_.expect<std::vector<messages::KvEntry>>(
      "GET", gateway::cli::key_path(lock_key_), std::move(query), {}, {200, 404});
  if (!read)
    return read.error();
  lock_index_ = read->index;
  return read->value.empty() ? messages::KvEntry() : read->value.front();
}

result<bool> catalog_node::try_lock() {
  start_timeout();
  if (auto valid = session_.empty() ? create_session() : renew_session(); !valid)
    return valid.error();
  const auto lock = read_lock({{"index", std::to_string(lock_index_)}, {"wait", "3s"}});
  if (!lock)
    return lock.error();
  if (!lock->session().empty())
    return lock->session() == session_;
  lock_index_ = 0;
  // Taking the lock is no successful sync, so the heartbeat stays as it is.
  const auto taken = client_.expect<bool>(
      "PUT", gateway::cli::key_path(lock_key_),
      {{"acquire", session_}, {"flags", std::to_string(lock_flags)}},
      lock->value().empty() ? std::string(protocol::no_heartbeat_yet) : lock->value());
  if (!taken)
    return taken.error();
  return taken->value;
}

result<void> catalog_node::renew_lock() {
  start_timeout();
  if (auto renewed = renew_session(); !renewed)
    return renewed;
  const auto lock = read_lock({});
  if (!lock)
    return lock.error();
  if (lock->session() != session_)
    return failure{errc::conflict, "lost the lock"};
  return {};
}

result<void> catalog_node::heartbeat(std::chrono::nanoseconds unix_time, bool is_complete) {
  auto transaction = fenced_transaction();
  auto& update = *transaction.add_ops()->mutable_kv();
  update.set_verb("lock");
  update.set_key(lock_key_);
  update.set_session(session_);
  update.set_flags(lock_flags);
  messages::append_go_time(*update.mutable_value(), unix_time.count());
  if (!is_complete)
    update.mutable_value()->append(protocol::incomplete_suffix);
  return commit(transaction);
}

void catalog_node::unlock() {
  gateway::cli::attention despite_stop;
  despite_stop.wait_at_most(3s);
  client_.mind(&despite_stop);
  if (!session_.empty() && client_.expect("PUT", "/v1/session/destroy/" + session_))
    session_.clear();
  lock_index_ = 0;
  client_.mind(&context_);
}

result<stored_instances> catalog_node::read() {
  start_timeout();
  const auto services =
      client_.expect<boost::json::object>("GET", "/v1/catalog/node-services/" + name_);
  const auto checks =
      services ? client_.expect<gateway::cli::object_list>("GET", "/v1/health/node/" + name_)
               : services.error();
  if (!checks)
    return checks.error();
  std::map<std::string, const boost::json::object*> readiness;
  for (const auto& check : checks->value) {
    if (text_at(check, "CheckID") == readiness_check_id(text_at(check, "ServiceID")))
      readiness[text_at(check, "ServiceID")] = &check;
  }
  const auto& list = services->value;
  if (!list.contains("Services"))
    return failure{errc::failed, "the response does not list the node's services"};
  std::vector<synced_instance> all;
  for (const auto& each : objects_in(list, "Services")) {
    if (!text_at(each, "ID").starts_with(protocol::instance_id_prefix))
      continue;
    auto& [service, status, output] = all.emplace_back();
    const auto text = boost::json::serialize(each);
    if (auto parsed = messages::from_json(text, service, {.ignore_unknown = true}); !parsed)
      return parsed.error();
    service.clear_create_index();
    service.clear_modify_index();
    if (const auto* check = readiness[service.id()]) {
      status = text_at(*check, "Status");
      output = text_at(*check, "Output");
    }
  }
  return stored_instances{std::move(all), services->is_filtered};
}

result<void> catalog_node::check_permissions() {
  const auto stored = read();
  if (!stored)
    return stored.error();
  if (stored->is_filtered)
    return failure{errc::forbidden, unreadable_instances};
  std::set<std::string> services;
  for (const auto& each : stored->readable)
    services.insert(each.service.service());
  const auto may_lock = authorize_writes("key", {lock_key_});
  return may_lock ? authorize_writes("service", services) : may_lock;
}

result<void> catalog_node::authorize_writes(const char* resource,
                                            const std::set<std::string>& names) {
  constexpr std::size_t batch_max = 64;  // the endpoint's limit
  for (auto name = names.begin(); name != names.end();) {
    boost::json::array batch;
    for (; name != names.end() && batch.size() < batch_max; ++name)
      batch.push_back({{"Resource", resource}, {"Segment", *name}, {"Access", "write"}});
    // 401: ACLs are disabled.
    const auto decided = client_.expect<gateway::cli::object_list>(
        "POST", "/v1/internal/acl/authorize", {}, boost::json::serialize(batch), {200, 401});
    if (!decided)
      return decided.error();
    for (const auto& each : decided->value) {
      if (!gateway::cli::bool_at(each, "Allow"))
        return failure{errc::forbidden, fmt::format("the token lacks {}:write on \"{}\"", resource,
                                                    text_at(each, "Segment"))};
    }
  }
  return {};
}

result<void> catalog_node::write(const write_batch& batch) {
  auto transaction = fenced_transaction();
  add_operations(batch, name_, transaction);
  return commit(transaction);
}

messages::TxnOps catalog_node::fenced_transaction() const {
  messages::TxnOps transaction;
  auto& fence = *transaction.add_ops()->mutable_kv();
  fence.set_verb("check-session");
  fence.set_key(lock_key_);
  fence.set_session(session_);
  return transaction;
}

result<void> catalog_node::commit(const messages::TxnOps& transaction) {
  start_timeout();
  const auto response =
      client_.expect("PUT", "/v1/txn", {}, transaction_json(transaction), {200, 400, 409, 413});
  if (!response)
    return failure{errc::failed, response.error().detail};
  if (response->status == 200)
    return {};
  const auto refusal =
      gateway::cli::parse_object(response->body, R"({"Errors": [{"OpIndex": 0, "What": ""}]})");
  const auto errors = refusal ? objects_in(*refusal, "Errors") : gateway::cli::object_list();
  if (errors.empty())
    return failure{errc::bad_request, response->body};
  const auto why = text_at(errors.front(), "What");
  if (gateway::cli::number_at(errors.front(), "OpIndex") == "0")
    return failure{errc::conflict, "lost the lock: " + why};
  return failure{errc::bad_request, why};
}

}  // namespace troupe::agent::kubernetes_sync
