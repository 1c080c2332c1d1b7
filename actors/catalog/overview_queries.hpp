// The queries of web pages: services and nodes with the state of their checks. ?filter= is about
// instances.
#pragma once

#include "actors/blocking_query/query.hpp"
#include "actors/catalog/kept_overviews.hpp"
#include "messages/catalog/overview.pb.h"

namespace troupe::actors::reads {

template <>
struct query<messages::ServicesOverviewQuery> {
  static const google::protobuf::Descriptor* filter_root();
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::ServicesOverviewQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           kept_overviews& kept, messages::ServicesOverview& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::ServicesOverviewQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::ServicesOverviewQuery&);
  static bool depends_on_index(const messages::ServicesOverviewQuery& request) {
    return request.only_changed();
  }
};

template <>
struct query<messages::NodesOverviewQuery> {
  static const google::protobuf::Descriptor* filter_root();
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodesOverviewQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           messages::NodesOverview& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodesOverviewQuery& request);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::NodesOverviewQuery&);
};

template <>
struct query<messages::NodeSummariesQuery> {
  static const google::protobuf::Descriptor* filter_root();
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::NodeSummariesQuery& request,
                           const messages::filter::expression& filter, acl_view& view,
                           kept_overviews& kept, messages::NodeSummaries& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::NodeSummariesQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::NodeSummariesQuery&);
};

template <>
struct query<messages::CatalogOverviewQuery> {
  static const google::protobuf::Descriptor* filter_root() { return nullptr; }
  static std::uint64_t run(const storage::read_transaction& txn,
                           const messages::CatalogOverviewQuery&,
                           const messages::filter::expression&, acl_view& view,
                           messages::CatalogOverview& out);
  static watch_interest interest(const storage::read_transaction&,
                                 const messages::CatalogOverviewQuery&);
  static std::uint64_t version(const storage::read_transaction& txn,
                               const messages::CatalogOverviewQuery&);
};

}  // namespace troupe::actors::reads
