// Access control within one read transaction. Those that fill an answer return its index.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// With the names that its links lead to now; what they lead to in vain is left out.
std::optional<messages::AclPolicy> find_acl_policy(const transaction& txn, std::string_view id);
std::optional<messages::AclPolicy> find_acl_policy_named(const transaction& txn,
                                                         std::string_view name);
std::optional<messages::AclRole> find_acl_role(const transaction& txn, std::string_view id);
std::optional<messages::AclRole> find_acl_role_named(const transaction& txn, std::string_view name);
std::optional<messages::AclToken> find_acl_token(const transaction& txn, std::string_view accessor);
std::optional<messages::AclToken> find_acl_token_by_secret(const transaction& txn,
                                                           std::string_view secret);

std::uint64_t read_acl_policies(const read_transaction& txn, messages::AclPolicies& out);
std::uint64_t read_acl_roles(const read_transaction& txn, const messages::AclRolesQuery& wanted,
                             messages::AclRoles& out);
std::uint64_t read_acl_tokens(const read_transaction& txn, const messages::AclTokensQuery& wanted,
                              messages::AclTokens& out);
std::optional<messages::AclAuthMethod> find_auth_method(const transaction& txn,
                                                        std::string_view name);
std::uint64_t read_auth_methods(const read_transaction& txn,
                                const messages::AclAuthMethodsQuery& wanted,
                                messages::AclAuthMethods& out);
std::uint64_t read_binding_rules(const read_transaction& txn,
                                 const messages::AclBindingRulesQuery& wanted,
                                 messages::AclBindingRules& out);
// Of policies, roles and tokens.
std::uint64_t acl_index(const read_transaction& txn);

// The policies of a token and of its roles, by id, each once.
void add_acl_sources(const read_transaction& txn, const messages::AclToken& token,
                     messages::AclTokens& out);
// What a token may do in a datacenter.
void read_acl_rights(const read_transaction& txn, std::string_view secret,
                     std::string_view datacenter, messages::AclRights& out);
// The same from one token with its policies and roles, as AclTokenGet returns it.
void add_acl_rights(messages::AclTokens from, std::string_view datacenter,
                    messages::AclRights& out);

}  // namespace troupe::storage
