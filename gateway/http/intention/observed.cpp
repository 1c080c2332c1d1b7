#include "gateway/http/intention/observed.hpp"

#include <string>

#include "messages/command.pb.h"
#include "messages/json/json_scanner.hpp"
#include "messages/mesh/intention_commands.pb.h"

namespace troupe::gateway {

namespace {

// An empty value is more likely an unset shell variable than a wish for all destinations.
m::result<std::string> observed_destination(const api_request& http) {
  if (http.has("destination") && http.value("destination").empty())
    return m::failure{m::errc::bad_request, "query parameter 'destination' is empty"};
  const auto name = http.value("destination");
  return std::string(name == "*" ? "" : name);
}

}  // namespace

m::result<m::ObservedPairsQuery> observed_list::parse(api_request& http) {
  auto query = read_query<message>(http);
  if (!query)
    return query;
  const auto destination = observed_destination(http);
  if (!destination)
    return destination.error();
  query->set_destination(*destination);
  query->set_complete(http.has("complete"));
  return query;
}

api_response observed_list::render(reply& answer, const api_request& http) {
  return list_response(answer.meta(), answer.pairs(), http);
}

m::result<m::Propose> observed_report::parse(api_request& http) {
  auto request = write_request<message>(http);
  if (!request)
    return request;
  const auto malformed = [](const std::string& why) {
    return m::failure{m::errc::bad_request, "Request decode failed: " + why};
  };
  const auto list = m::json::scan_value(http.body);
  if (!list)
    return malformed(list.error().detail);
  if (!list->starts_with('['))
    return malformed("the body must be a JSON array");
  m::ObservedPairs body;
  if (auto read = m::from_json("{\"Pairs\":" + std::string(*list) + "}", body); !read)
    return malformed(read.error().detail);
  auto& command = *request->mutable_command()->mutable_connections_observed();
  for (const auto& pair : body.pairs()) {
    auto& row = *command.add_connections();
    row.set_source(pair.source());
    row.set_destination(pair.destination());
    row.set_allowed(pair.allowed());
    row.set_source_datacenter(pair.source_datacenter());
  }
  return request;
}

m::result<m::Propose> observed_clear::parse(api_request& http) {
  auto request = write_request<message>(http);
  if (!request)
    return request;
  const auto destination = observed_destination(http);
  if (!destination)
    return destination.error();
  request->mutable_command()->mutable_observed_connections_clear()->set_destination(*destination);
  return request;
}

}  // namespace troupe::gateway
