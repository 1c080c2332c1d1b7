// hashicorp.consul.connectca.ConnectCAService
#include "actors/authorization/own_request.hpp"
#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/ca/requests.hpp"
#include "gateway/grpc/services/csr.hpp"
#include "gateway/grpc/services/services_actor.hpp"
#include "messages/dataplane/dataplane.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::grpc {

namespace {

bool refuse_without_connect(const services_actor& self, const call_ptr& rpc) {
  if (!self.settings().connect_enabled)
    rpc->finish({status_code::failed_precondition,
                 "Connect must be enabled in order to use this endpoint"});
  return !self.settings().connect_enabled;
}

dataplane::Roots public_roots(const messages::CaRoots& from) {
  dataplane::Roots to;
  to.set_active_root_id(from.active_root_id());
  to.set_trust_domain(from.trust_domain());
  for (const auto& each : from.roots()) {
    auto& root = *to.add_roots();
    root.set_id(each.id());
    root.set_name(each.name());
    root.set_serial_number(each.serial_number());
    root.set_signing_key_id(each.signing_key_id());
    root.set_root_cert(each.root_cert());
    *root.mutable_intermediate_certs() = each.intermediate_certs();
    root.set_active(each.active());
  }
  return to;
}

// One blocking query serves all watchers.
void follow_roots(services_actor& self) {
  auto query = actors::as_this_node<messages::CaRootsQuery>();
  query.mutable_options()->set_consistency(messages::STALE);
  self.roots_query.start(query);
  self.ask(std::move(query), [&self](const messages::result<messages::CaRoots>& roots) {
    if (!roots || roots->roots().empty()) {
      self.roots_query.on_failure(
          roots ? messages::failure{messages::errc::failed, "there are no CA roots yet"}
                : roots.error(),
          self.now());
      return self.roots.fail(
          roots ? status{status_code::failed_precondition, "Connect CA is not yet initialized"}
                : status_of(roots.error()));
    }
    self.roots_query.on_response(actors::position_of(roots->meta()));
    self.roots.publish(public_roots(*roots).SerializeAsString());
    follow_roots(self);
  });
}

void watch_roots(services_actor& self, const call_ptr& rpc, const dataplane::Empty& /*request*/) {
  if (refuse_without_connect(self, rpc))
    return;
  self.authenticate(rpc, services_actor::token_rule::must_be_named, [&self, rpc] {
    self.watch(self.roots, rpc);
    if (self.roots_query.ticket() == 0)
      follow_roots(self);
  });
}

void respond_with_leaf(const call_ptr& rpc, const actors::service_spiffe_id& wanted,
                       const messages::result<messages::CaSigned>& done) {
  if (!done)
    return rpc->finish(status_of(done.error()));
  if (done->refused_with() != 0)
    return rpc->finish(status_of({static_cast<messages::errc>(done->refused_with()), done->why()}));
  // The CA writes its own trust domain, whatever the request says.
  const auto issued = actors::parse_service_spiffe_id(done->leaf().service_uri());
  if (!issued || issued->trust_domain != messages::folded(wanted.trust_domain))
    return rpc->finish(
        {status_code::invalid_argument, "the SPIFFE ID in the CSR is of a different trust domain"});
  dataplane::SignResponse response;
  response.set_cert_pem(done->leaf().cert_pem());
  rpc->respond(response);
}

void sign_leaf(services_actor& self, const call_ptr& rpc, const dataplane::SignRequest& request) {
  if (refuse_without_connect(self, rpc))
    return;
  if (request.csr().empty())
    return rpc->finish({status_code::invalid_argument, "CSR is required"});
  auto csr = parse_csr(request.csr());
  if (!csr)
    return rpc->finish(status_of(csr.error()));
  const auto id = actors::parse_service_spiffe_id(csr->uri);
  if (!id)
    return rpc->finish({status_code::invalid_argument, "the CSR's SPIFFE ID is not a service's"});
  if (auto refusal = check_tenancy(id->partition, id->name_space))
    return rpc->finish(*std::move(refusal));
  if (id->datacenter != self.own_node().datacenter)
    return rpc->finish(
        {status_code::invalid_argument, "the SPIFFE ID in the CSR is of a different datacenter"});
  messages::CaSign sign;
  *sign.mutable_context() = context_with(rpc->token);
  sign.set_service(id->service);
  sign.set_request(std::move(csr->der));
  self.ask(std::move(sign), [rpc, wanted = *id](const messages::result<messages::CaSigned>& done) {
    respond_with_leaf(rpc, wanted, done);
  });
}

}  // namespace

void add_ca_service(services_actor& self, method_table& methods) {
  methods["/hashicorp.consul.connectca.ConnectCAService/WatchRoots"] =
      single_request<dataplane::Empty>(std::bind_front(watch_roots, std::ref(self)));
  methods["/hashicorp.consul.connectca.ConnectCAService/Sign"] =
      single_request<dataplane::SignRequest>(std::bind_front(sign_leaf, std::ref(self)));
}

}  // namespace troupe::gateway::grpc
