#include "gateway/http/audit/auditor.hpp"

#include <vector>

#include "actors/runtime/outside.hpp"
#include "gateway/http/audit/record.hpp"
#include "gateway/http/read_options.hpp"

namespace troupe::gateway {

namespace {

constexpr int accessor_lookup_seconds_max = 10;
// Beyond this a finished request is written without its accessor. Open requests are bounded by the
// number of connections and streams.
constexpr std::size_t accessor_lookups_max = 1024;

}  // namespace

void auditor::begin(exchange& what) {
  const auto& path = what.request.path;
  if (path.find("/v1/") == std::string::npos && !path.starts_with("/debug/"))
    return;
  const auto caller = caller_of(what.request);
  what.audit = std::make_shared<audit_record>(what.request, caller.token(), actors::unix_now_ns());
  pending_.try_emplace(what.audit);
  lookup_(caller.token(),
          [self = weak_from_this(), record = std::weak_ptr(what.audit)](audited_caller found) {
            if (const auto alive = self.lock())
              alive->on_accessor(record.lock(), std::move(found));
          });
}

void auditor::when_ready(const exchange& what, std::function<void()> handle) {
  // An ACL write may delete the caller's own token, which could not be resolved afterwards.
  const bool is_acl_write =
      what.request.method != http_method::get && what.request.path.starts_with("/v1/acl/");
  if (const auto found = pending_.find(what.audit); is_acl_write && found != pending_.end())
    found->second.handle = std::move(handle);
  else
    handle();
}

void auditor::finish(exchange& what, const api_response* response) {
  const auto record = std::exchange(what.audit, nullptr);
  if (response != nullptr)
    record->note_response(*response);
  const auto found = pending_.find(record);
  if (found == pending_.end())
    return write_(record->line(node_));
  found->second.is_finished = true;
  if (pending_.size() > accessor_lookups_max)
    on_accessor(record, {});
}

void auditor::on_accessor(const record_ptr& record, audited_caller caller) {
  if (!record)
    return;
  record->caller = std::move(caller);
  const auto entry = pending_.extract(record);
  if (entry.empty())
    return;
  if (entry.mapped().is_finished)
    write_(record->line(node_));
  else if (entry.mapped().handle)
    entry.mapped().handle();
}

void auditor::tick() {
  std::vector<record_ptr> overdue;
  for (auto& [record, lookup] : pending_) {
    if (++lookup.seconds > accessor_lookup_seconds_max)
      overdue.push_back(record);
  }
  for (const auto& record : overdue)
    on_accessor(record, {});
}

void auditor::flush() {
  for (const auto& [record, lookup] : std::exchange(pending_, {}))
    write_(record->line(node_));
}

}  // namespace troupe::gateway
