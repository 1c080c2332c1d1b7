#include "actors/acl/first_access.hpp"

#include "messages/acl/built_in.hpp"

namespace troupe::actors {

namespace m = messages;

std::vector<m::Command> first_access(const std::string& initial_management) {
  std::vector<m::Command> all;
  for (auto policy : {m::acl::management_policy(), m::acl::reading_policy()}) {
    auto& set = *all.emplace_back().mutable_acl()->mutable_policy_set();
    set.set_create(true);
    *set.mutable_policy() = std::move(policy);
  }
  auto& anonymous = *all.emplace_back().mutable_acl()->mutable_token_set();
  anonymous.set_create(true);
  *anonymous.mutable_token() = m::acl::anonymous_token();
  if (initial_management.empty())
    return all;
  auto& bootstrap = *all.emplace_back().mutable_acl()->mutable_bootstrap();
  bootstrap.mutable_token()->set_secret_id(initial_management);
  bootstrap.set_as_configured(true);
  return all;
}

std::vector<m::Command> access_after_restore(const std::string& initial_management,
                                             const std::string& accessor, std::int64_t now_ns) {
  std::vector<m::Command> all(2);
  auto& token = *all.front().mutable_acl()->mutable_bootstrap()->mutable_token();
  token.set_accessor_id(accessor);
  token.set_secret_id(initial_management);
  token.set_description("Initial Management Token");
  token.set_create_time(now_ns);
  token.add_policies()->set_id(std::string(m::acl::management_policy_id));
  auto& set = *all.back().mutable_acl()->mutable_token_set();
  set.set_create(true);
  *set.mutable_token() = token;
  return all;
}

}  // namespace troupe::actors
