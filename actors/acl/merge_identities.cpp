#include "actors/acl/merge_identities.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>

namespace troupe::actors::router {

namespace {

using identity_key = std::pair<std::string, std::string>;

identity_key key_of_identity(const messages::AclServiceIdentity& identity) {
  return {identity.service_name(), {}};
}
identity_key key_of_identity(const messages::AclNodeIdentity& identity) {
  return {identity.node_name(), identity.datacenter()};
}
identity_key key_of_identity(const messages::AclTemplatedPolicy& policy) {
  return {policy.template_name(), policy.template_variables().name()};
}

template <class Identity>
void merge_repeated(google::protobuf::RepeatedPtrField<Identity>& all) {
  struct first_use {
    Identity* identity = nullptr;
    std::set<std::string> datacenters;
  };
  google::protobuf::RepeatedPtrField<Identity> merged;
  std::map<identity_key, first_use> seen;
  for (const auto& each : all) {
    auto& [first, datacenters] = seen[key_of_identity(each)];
    const bool is_new = first == nullptr;
    if (is_new)
      first = &(*merged.Add() = each);
    if constexpr (requires { each.datacenters(); }) {
      if (each.datacenters().empty())  // which means all of them
        first->clear_datacenters();
      for (const auto& name : each.datacenters()) {
        if (datacenters.insert(name).second && !is_new && !first->datacenters().empty())
          first->add_datacenters(name);
      }
    }
  }
  all.Swap(&merged);
}

template <class Holder>
void merge_identities_of(Holder& holder) {
  merge_repeated(*holder.mutable_service_identities());
  merge_repeated(*holder.mutable_node_identities());
  merge_repeated(*holder.mutable_templated_policies());
}

}  // namespace

void merge_identities(messages::AclToken& token) {
  merge_identities_of(token);
}

void merge_identities(messages::AclRole& role) {
  merge_identities_of(role);
}

}  // namespace troupe::actors::router
