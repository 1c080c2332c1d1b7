#include "gateway/http/audit/record.hpp"

#include <algorithm>
#include <utility>

#include "gateway/http/audit/redaction.hpp"
#include "gateway/http/routes.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/go_compat/go_time.hpp"
#include "messages/proposal.pb.h"
#include "messages/txn/denial.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::gateway {

namespace {

// Enough for the largest transaction, with a node and a proxy destination in every operation.
constexpr std::size_t audited_objects_max = 384;

}  // namespace

audit_record::audit_record(const api_request& request, std::string caller_secret,
                           std::int64_t unix_ns)
    : secret_(std::move(caller_secret)),
      unix_ns_(unix_ns),
      operation_(audited_text(request.method_text, secret_)),
      path_(audited_text(audited_path(request), secret_)),
      parameters_(audited_parameters(request)),
      source_(request.peer.text()),
      declared_(traits_of(request).objects),
      is_get_(request.method == http_method::get) {
  for (auto& each : parameters_)
    each.value = audited_text(each.value, secret_);
}

void audit_record::note_request(const google::protobuf::Message& message) {
  if (is_get_)
    return;
  auto objects = objects_in(message, declared_);
  for (auto& each : objects) {
    // Until the servers confirm it, the accessor may be a secret given by mistake.
    if (each.type == "token")
      each.id = audited_id(each.id);
  }
  set_objects(std::move(objects));
}

void audit_record::note_reply(const google::protobuf::Message& message) {
  has_reply_ = true;
  std::vector<audit_object> stored;
  if (const auto* read = dynamic_cast<const messages::TxnReadReply*>(&message)) {
    is_denied_ = has_denied_operation(read->outcome());
    is_filtered_ = read->meta().filtered();
  } else if (const auto* login = dynamic_cast<const messages::AclLoggedIn*>(&message)) {
    stored = objects_in(login->token(), declared_);
    new_person_ = login->token().person();
    stored.insert(stored.end(), objects_.begin(), objects_.end());
  } else if (const auto* result = dynamic_cast<const messages::CommandResult*>(&message)) {
    is_denied_ = has_denied_operation(result->txn());
    // The stored ACL object has the IDs and names that the request left out.
    stored = objects_in(result->acl(), declared_);
    if (!result->session_id().empty()) {
      stored = objects_;
      if (stored.empty() || stored.front().type != "session")
        stored.insert(stored.begin(), audit_object{"session", {}, {}, {}});
      stored.front().id = result->session_id();
    }
  }
  if (!stored.empty())
    set_objects(std::move(stored));
}

void audit_record::note_response(const api_response& response) {
  status_ = response.status;
  is_denied_ = is_denied_ || status_ == 403;
  // Replies that several callers share do not pass through note_reply().
  has_reply_ =
      has_reply_ || (status_ == 404 && response.header_value("X-Consul-Index").has_value());
  is_filtered_ =
      is_filtered_ || response.header_value("X-Consul-Results-Filtered-By-Acls").has_value();
}

void audit_record::set_objects(std::vector<audit_object> objects) {
  objects_omitted_ = objects.size() - std::min(objects.size(), audited_objects_max);
  objects.resize(objects.size() - objects_omitted_);
  objects_.clear();
  for (const auto& each : objects)
    objects_.push_back({each.type, audited_text(each.name, secret_), audited_text(each.id, secret_),
                        audited_text(each.verb, secret_)});
}

std::string_view audit_record::decision() const {
  if (is_denied_)
    return "denied";
  if (is_filtered_)
    return "filtered";
  // A reply can have an error status too: a missing key, a conflict, a critical service.
  return has_reply_ || status_ / 100 == 2 ? "allowed" : "unknown";
}

void audit_record::write_objects(messages::json_writer& out) const {
  out.key("objects").begin_array();
  for (const auto& each : objects_) {
    out.begin_object().key("type").text(each.type);
    if (!each.name.empty() || each.id.empty())
      out.key("name").text(each.name);
    if (!each.id.empty())
      out.key("id").text(each.id);
    if (!each.verb.empty())
      out.key("verb").text(each.verb);
    out.end_object();
  }
  out.end_array();
  if (objects_omitted_ > 0)
    out.key("objects_omitted").number(std::uint64_t{objects_omitted_});
}

std::string audit_record::line(std::string_view node) const {
  std::string time;
  messages::append_go_time(time, unix_ns_);
  std::string text;
  messages::json_writer out(text);
  out.begin_object().key("time").text(time).key("node").text(node);
  out.key("accessor").text(caller.accessor);
  if (const auto& person = new_person_.empty() ? caller.person : new_person_; !person.empty())
    out.key("person").text(person);
  out.key("operation").text(operation_);
  out.key("resource").begin_object().key("path").text(path_);
  if (!parameters_.empty()) {
    out.key("query").begin_object();
    for (const auto& [name, value] : parameters_)
      out.key(name).text(value);
    out.end_object();
  }
  if (!objects_.empty())
    write_objects(out);
  out.end_object();
  out.key("decision").text(decision()).key("status").number(std::uint64_t{status_});
  out.key("source").text(source_).end_object();
  text += '\n';
  return text;
}

}  // namespace troupe::gateway
