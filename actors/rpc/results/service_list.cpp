#include "actors/rpc/results/service_list.hpp"

#include <utility>

#include "messages/json/json_writer.hpp"

namespace troupe::actors {

void service_list::add(const messages::AgentService& service) {
  row made{.name = service.service(), .member = {}};
  messages::json_writer(made.member).text(service.id());
  made.member += ':';
  messages::json_writer(made.member).message(service);
  bytes_ += made.member.size() + 1;
  rows_.push_back(std::move(made));
}

messages::result<messages::LocalServicesJson> service_list::read(
    const messages::RequestContext& context) const {
  const auto who = rules_ ? rules_->find(context) : messages::result<caller_ptr>(nullptr);
  if (!who)
    return who.error();
  messages::LocalServicesJson answer;
  auto& json = *answer.mutable_json();
  json.reserve(bytes_ + 2);
  json += '{';
  for (const auto& [name, member] : rows_) {
    if (rules_ && !(*who)->may.allow(resource::service, name, access::read)) {
      answer.set_filtered(is_named(**who));
      continue;
    }
    if (json.size() > 1)
      json += ',';
    json += member;
  }
  json += '}';
  return answer;
}

}  // namespace troupe::actors
