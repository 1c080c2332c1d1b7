// The requests of all features.
#pragma once

#include "actors/acl/requests.hpp"
#include "actors/catalog/imported/requests.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster/requests.hpp"
#include "actors/config_entry/requests.hpp"
#include "actors/external_check/requests.hpp"
#include "actors/gossip_member/requests.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/lookup/requests.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "actors/mesh/proxy_config/requests.hpp"
#include "actors/mesh/topology/requests.hpp"
#include "actors/peering/requests.hpp"
#include "actors/prepared_query/requests.hpp"
#include "actors/problems/requests.hpp"
#include "actors/replication/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/session/requests.hpp"
#include "actors/txn/requests.hpp"
#include "actors/wan_federator/requests.hpp"

namespace troupe::actors {

template <template <class...> class Of>
using with_request_lists =
    Of<write_requests, acl_requests, ca_requests, catalog_requests, cluster_requests,
       config_entry_requests, gossip_member_requests, imported_service_requests, intention_requests,
       external_check_requests, kv_shard_requests, lookup_requests, peering_requests,
       prepared_query_requests, problem_requests, proxy_config_requests, replication_requests,
       session_requests, topology_requests, txn_requests, wan_federator_requests>;

template <class... Lists>
using joined_requests = decltype((Lists{} + ...));
using routed_requests = with_request_lists<joined_requests>;

}  // namespace troupe::actors
