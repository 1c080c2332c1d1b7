#include "deploy/agent/migrate/members.hpp"

#include "gateway/cli/attention.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::agent::migrate {

messages::result<std::vector<messages::Member>> read_members(gateway::cli::api_client client,
                                                             bool is_wan) {
  namespace cli = gateway::cli;
  cli::attention limit;  // without a leader, an agent may wait to resolve the token
  limit.wait_at_most(std::chrono::seconds{15});
  client.mind(&limit);
  const auto response = client.quiet().expect<cli::object_list>(
      "GET", "/v1/agent/members",
      is_wan ? cli::api_client::parameters{{"wan", "1"}} : cli::api_client::parameters());
  if (!response)
    return response.error();
  std::vector<messages::Member> members;
  for (const auto& each : response->value) {
    const auto status = cli::number_at(each, "Status");
    auto& member = members.emplace_back();
    member.set_name(cli::text_at(each, "Name"));
    member.set_addr(cli::text_at(each, "Addr"));
    member.set_status(status == "1"   ? messages::Member::ALIVE
                      : status == "4" ? messages::Member::FAILED
                                      : messages::Member::LEFT);
    for (const auto tags = cli::object_at(each, "Tags"); const auto& tag : tags)
      (*member.mutable_tags())[std::string(tag.key())] = cli::text_at(tags, tag.key());
  }
  return members;
}

}  // namespace troupe::agent::migrate
