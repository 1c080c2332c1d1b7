#include "gateway/xds/ads/rejection_reports.hpp"

#include "actors/authorization/own_request.hpp"
#include "messages/catalog/check_ids.hpp"
#include "messages/command.pb.h"
#include "messages/config_entry/proxy_rejections.hpp"

namespace troupe::gateway::xds {

namespace {

messages::Propose rejection_write(const rejection_reports::instance& of,
                                  const std::string& output) {
  const auto& [node, service_id] = of;
  auto write = actors::as_this_node<messages::Propose>();
  if (output.empty()) {
    auto& removal = *write.mutable_command()->mutable_deregister();
    removal.set_node(node);
    removal.set_check_id(messages::xds_rejection_id(service_id));
    return write;
  }
  auto& registration = *write.mutable_command()->mutable_register_();
  registration.set_node(node);
  registration.set_skip_node_update(true);
  auto& check = *registration.add_checks();
  check.set_node(node);
  check.set_check_id(messages::xds_rejection_id(service_id));
  check.set_service_id(service_id);
  check.set_name("Envoy rejected an update");
  // All instances reject the same update, and they still serve their previous configuration.
  check.set_status("passing");
  check.set_output(output);
  return write;
}

}  // namespace

void rejection_reports::observe(const messages::XdsStreamStatus& stream, const std::string& token) {
  const instance key(stream.node(), stream.proxy_id());
  // A new stream has not shown yet whether an earlier rejection is over.
  if (stream.rejections().empty() && !stream.in_sync() && !all_.contains(key))
    return;
  auto& own = all_[key];
  // During a hot restart an instance has two streams.
  if (own.observed && !own.observed->empty())
    return;
  own.token = token;
  own.observed = messages::config_entries::describe_rejections(stream);
}

std::vector<std::pair<rejection_reports::instance, messages::Propose>>
rejection_reports::take_writes(time_point now) {
  std::erase_if(all_, [](const auto& each) {
    const report& own = each.second;
    return !own.observed && own.sent == "" && !own.is_in_flight && !own.has_failed;
  });
  std::vector<std::pair<instance, messages::Propose>> writes;
  for (auto& [key, own] : all_) {
    const auto wanted = std::exchange(own.observed, std::nullopt).value_or("");
    const bool is_repeated = now >= own.due && (own.has_failed || !wanted.empty());
    if (own.is_in_flight || (own.sent == wanted && !is_repeated))
      continue;
    own.sent = wanted;
    own.is_in_flight = true;
    auto& write = writes.emplace_back(key, rejection_write(key, wanted)).second;
    if (own.token)
      actors::sync_with(*write.mutable_context(), *own.token);
  }
  return writes;
}

void rejection_reports::on_written(const instance& of, const messages::result<void>& outcome,
                                   time_point now) {
  auto& own = all_.at(of);
  own.is_in_flight = false;
  own.has_failed = !outcome;
  // A stream ends with its token. The agent then tries the removal as itself.
  if (!outcome && outcome.error().code == messages::errc::forbidden && own.sent == "")
    own.has_failed = std::exchange(own.token, std::nullopt).has_value();
  own.due = now + (own.has_failed ? retry_delay : repeat_delay);
}

}  // namespace troupe::gateway::xds
