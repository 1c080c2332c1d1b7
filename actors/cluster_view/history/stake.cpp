#include "actors/cluster_view/history/stake.hpp"

#include <array>
#include <cstddef>

namespace troupe::actors::history {

namespace {

constexpr std::uint32_t nothing_code = 1;
constexpr std::uint32_t disposable_code = 2;
constexpr std::uint32_t first_stake_bit = 4;
constexpr std::array stake_bits{&stake::has_data,     &stake::keeps_data,     &stake::acls_deny,
                                &stake::has_policies, &stake::has_intentions, &stake::has_denials};

}  // namespace

stake stake_of(const messages::history_facts& facts, const settings& server) {
  if (server.disposable_data.value_or(false))
    return {.is_disposable = true};
  return {.is_disposable = false,
          .has_data = facts.has_data,
          .keeps_data = facts.has_data && server.disposable_data.has_value(),
          .acls_deny = server.acls_enabled && server.acls_deny,
          .has_policies = server.acls_enabled && facts.rules.has_policies,
          .has_intentions = facts.rules.has_intentions,
          .has_denials = facts.rules.has_denials};
}

std::uint32_t encode_stake(const stake& at_stake) {
  if (at_stake.is_disposable)
    return disposable_code;
  if (at_stake == stake())
    return 0;
  std::uint32_t code = 0;
  for (std::size_t i = 0; i < stake_bits.size(); ++i)
    code |= at_stake.*stake_bits[i] ? first_stake_bit << i : 0;
  return code == 0 ? nothing_code : code;
}

stake decode_stake(std::uint64_t code) {
  stake decoded{.is_disposable = code == disposable_code};
  const bool is_known = code < first_stake_bit << stake_bits.size() && code % first_stake_bit == 0;
  if (code == nothing_code || (code != 0 && is_known)) {
    for (std::size_t i = 0; i < stake_bits.size(); ++i)
      decoded.*stake_bits[i] = (code & first_stake_bit << i) != 0;
  }
  return decoded;
}

// Rules cannot be compared one by one. But a cluster that denies by default and is no copy allows
// only what its own operator has granted.
std::string_view hold_cause(const stake& before, const stake& after, bool may_be_copy,
                            const settings& agent) {
  if (before.has_data && (before.keeps_data || !agent.disposable_data.value_or(true)))
    return "That one had data, and disposable_data is false or its servers ran an older version";
  const bool has_acl_rules = before.acls_deny || before.has_policies;
  if (has_acl_rules && !after.acls_deny)
    return "That one had ACL rules, and the other does not deny by default";
  if (has_acl_rules && may_be_copy)
    return "The other may be an older copy, in which revoked tokens work";
  if (!agent.uses_intentions)
    return {};
  const bool allows = agent.intentions_allow.value_or(!after.acls_deny);
  // A grant that is left may be the wildcard to which a lost denial was the exception.
  if (before.has_denials && (allows || after.has_intentions))
    return "The other may allow connections that an intention denied";
  if (!agent.intentions_allow.value_or(true) && may_be_copy && after.has_intentions)
    return "The other may be an older copy, in which revoked intentions apply";
  return {};
}

}  // namespace troupe::actors::history
