// The queries of the catalog. ?filter= and ?node-meta= choose among the rows of the result, and
// add the index of the nodes where they depend on them. ?near= orders the rows and leaves the index
// alone, as in Consul 1.22.7.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors::reads {

template <class Root>
struct catalog_query {
  static const google::protobuf::Descriptor* filter_root() { return Root::descriptor(); }
};

template <>
struct query<messages::NodesQuery> : catalog_query<messages::Node> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::Nodes>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodesQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::NodesQuery& request);
};

template <>
struct query<messages::ServicesQuery> : catalog_query<messages::ServiceNode> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServicesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::Services& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ServicesQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServicesQuery& request);
  static std::string followed_topic(const storage::read_transaction& txn,
                                    const messages::ServicesQuery& request);
  static void add_change(const std::string& row, const messages::ServicesQuery& request,
                         const messages::filter::expression& filter, acl_view& view,
                         messages::Services& out);
};

template <>
struct query<messages::ServiceNodesQuery> : catalog_query<messages::ServiceNode> {
  static void count(const storage::read_transaction& txn,
                    const messages::ServiceNodesQuery& request);
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServiceNodesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::ServiceNodes>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ServiceNodesQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServiceNodesQuery& request);
};

template <>
struct query<messages::NodeServicesQuery> : catalog_query<messages::NodeService> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodeServicesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::NodeServices& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodeServicesQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::NodeServicesQuery&);
};

template <>
struct query<messages::NodeChecksQuery> : catalog_query<messages::HealthCheck> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodeChecksQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::HealthChecks& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodeChecksQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::NodeChecksQuery&);
};

template <>
struct query<messages::ServiceChecksQuery> : catalog_query<messages::HealthCheck> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServiceChecksQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::HealthChecks>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ServiceChecksQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServiceChecksQuery& request);
};

template <>
struct query<messages::ChecksInStateQuery> : catalog_query<messages::HealthCheck> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ChecksInStateQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::HealthChecks>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ChecksInStateQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ChecksInStateQuery& request);
};

template <>
struct query<messages::ServiceHealthQuery> : catalog_query<messages::CheckServiceNode> {
  static void count(const storage::read_transaction& txn,
                    const messages::ServiceHealthQuery& request);
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServiceHealthQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::ServiceHealth>& to);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ServiceHealthQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServiceHealthQuery& request);
  static std::string followed_topic(const storage::read_transaction& txn,
                                    const messages::ServiceHealthQuery& request);
  static void add_change(const std::string& row, const messages::ServiceHealthQuery& request,
                         const messages::filter::expression& filter, acl_view& view,
                         messages::ServiceHealth& out);
};

template <>
struct query<messages::AllHealthQuery> : catalog_query<messages::CheckServiceNode> {
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::AllHealthQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           const list_output<messages::ServiceHealth>& to);
  static watch_interest interest(const storage::read_transaction&, const messages::AllHealthQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::AllHealthQuery&);
  static constexpr bool follows_prefix = true;
  static std::string followed_topic(const storage::read_transaction&,
                                    const messages::AllHealthQuery& request);
  static void add_change(const std::string& row, const messages::AllHealthQuery& request,
                         const messages::filter::expression& filter, acl_view& view,
                         messages::ServiceHealth& out);
};

template <>
struct query<messages::UsageQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn, const messages::UsageQuery&,
                           const messages::filter::expression&, messages::Usage& out);
  static watch_interest interest(const storage::read_transaction&, const messages::UsageQuery&);
};

}  // namespace troupe::actors::reads
