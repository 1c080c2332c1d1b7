// A rule<Request> at run time, for code that handles every request alike: router, readers and
// transport.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <typeinfo>
#include <vector>

#include <google/protobuf/message.h>

#include "actors/rpc/request_rule.hpp"

namespace troupe::actors {

namespace reads {
class reader_actor;
}

class request_type {
 public:
  using message = google::protobuf::Message;
  using outcome = early_response<std::unique_ptr<message>>;

  struct constants {
    const message* request;  // an empty one, as is the next
    const message* response;
    answerer by;
    repeat again;
    rate_class rate;
    bool shared;  // identical requests share a response
    bool authorizes_first;
  };

  explicit request_type(constants given) : is(given) {}
  virtual ~request_type() = default;

  const std::string& name() const { return is.request->GetDescriptor()->name(); }

  virtual const m::RequestContext& context(const message& request) const = 0;
  virtual m::RequestContext& mutable_context(message& request) const = 0;
  // Null: the type has none.
  virtual const m::ReadOptions* options(const message& request) const = 0;
  virtual m::ReadOptions* mutable_options(message& request) const = 0;
  virtual const m::QueryMeta* meta(const message& response) const = 0;
  virtual std::chrono::milliseconds timeout(const message& request,
                                            std::chrono::nanoseconds hold_timeout) const = 0;
  virtual bool blocks(const message& request) const = 0;
  // Into one request for each source, which passes the stages in its place.
  virtual bool is_split(const message& request) const = 0;
  // Its caller has a failover or a cached result, or reports the outage, and wants to know soon.
  virtual bool has_fallback(const message& request) const = 0;

  // The steps of a request, in order. README.md describes each.
  virtual void on_receive(message& request, const std::vector<std::string>& proven_names) const = 0;
  virtual void redirect(message& request, const router::router_state& router) const = 0;
  virtual bool is_for_the_leader(const message& request) const = 0;
  virtual bool is_rate_limited(const message& request) const = 0;
  virtual m::result<void> check_encodable(const message& request) const = 0;
  virtual void narrow_identity(message& request, std::string_view datacenter) const = 0;
  virtual std::string unresolved_token(const message& request,
                                       const router::router_state& router) const = 0;
  virtual bool settles_slowly(const message& request) const = 0;
  virtual outcome settle(message& request, const router::settling& here) const = 0;
  virtual bool is_public(const message& request) const = 0;
  virtual outcome refuse_forbidden(const message& request, const asking& who) const = 0;
  virtual void on_authorized(message& request, const caller& who) const = 0;
  // False: the router delegates it to its answerer.
  virtual bool route(message& request, router::router_state& router) const = 0;
  virtual m::failure without_handler() const = 0;
  virtual void read(const message& request, reads::reader_actor& reader) const = 0;

  const constants is;
};

using request_types = std::vector<std::unique_ptr<const request_type>>;

// Defined in request_types.hpp; each feature's routes.cpp instantiates it for its list.
template <class List>
void add_request_types(request_types& all);

// Of all features: see actors/assembly.
const request_types& all_request_types();
// Null: no router takes it.
const request_type* find_request_type(const std::type_info* type);
const request_type* find_request_type(std::string_view name);

}  // namespace troupe::actors
