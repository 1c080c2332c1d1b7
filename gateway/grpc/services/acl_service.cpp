// hashicorp.consul.acl.ACLService
#include "actors/acl/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "gateway/grpc/services/services_actor.hpp"
#include "messages/acl/reasons.hpp"
#include "messages/command.pb.h"
#include "messages/dataplane/dataplane.pb.h"
#include "messages/legacy_errors.hpp"

namespace troupe::gateway::grpc {

namespace {

std::optional<status> check_acl_write(const services_settings& settings, const call& rpc) {
  if (!settings.allow_write_from.allows(rpc.peer_address()))
    return status{status_code::permission_denied,
                  "http_config.allow_write_http_from does not include this client"};
  if (!settings.acl_enabled)
    return status{status_code::failed_precondition, "ACL support disabled"};
  return std::nullopt;
}

status login_status(const messages::failure& why) {
  const auto reason = messages::login_reason(why);
  if (reason == messages::reasons::auth_method_not_found)
    return {status_code::invalid_argument, why.detail};
  if (reason == messages::reasons::no_binding_rule)
    return {status_code::permission_denied, why.detail};
  if (why.code == messages::errc::failed || why.code == messages::errc::forbidden)
    return {status_code::unauthenticated, why.detail};
  return status_of(why);
}

void log_in(services_actor& self, const call_ptr& rpc, const dataplane::LoginRequest& request) {
  if (auto refusal = check_acl_write(self.settings(), *rpc->open))
    return rpc->finish(*std::move(refusal));
  if (auto refusal = check_tenancy(request.partition(), request.name_space()))
    return rpc->finish(*std::move(refusal));
  messages::AclLogin login;
  login.mutable_context()->set_datacenter(request.datacenter());
  login.set_auth_method(request.auth_method());
  login.set_bearer_token(request.bearer_token());
  *login.mutable_meta() = request.meta();
  self.ask(std::move(login), [rpc](const messages::result<messages::AclLoggedIn>& done) {
    if (!done)
      return rpc->finish(login_status(done.error()));
    dataplane::LoginResponse response;
    response.mutable_token()->set_accessor_id(done->token().accessor_id());
    response.mutable_token()->set_secret_id(done->token().secret_id());
    rpc->respond(response);
  });
}

void log_out(services_actor& self, const call_ptr& rpc, const dataplane::LogoutRequest& request) {
  if (auto refusal = check_acl_write(self.settings(), *rpc->open))
    return rpc->finish(*std::move(refusal));
  if (request.token().empty())
    return rpc->finish({status_code::invalid_argument, "token is required"});
  messages::Propose logout;
  *logout.mutable_context() = context_with(request.token());
  logout.mutable_context()->set_datacenter(request.datacenter());
  logout.mutable_command()->mutable_acl()->set_logout(request.token());
  self.ask(std::move(logout), [rpc](const messages::result<messages::CommandResult>& done) {
    // A token that is gone already is no error, so that a client can retry.
    if (!done && status_of(done.error()).code != status_code::unauthenticated)
      return rpc->finish(status_of(done.error()));
    if (done && !done->acl().missing() && !done->error().empty())
      return rpc->finish({status_code::permission_denied, done->error()});
    rpc->respond(dataplane::Empty());
  });
}

}  // namespace

void add_acl_service(services_actor& self, method_table& methods) {
  methods["/hashicorp.consul.acl.ACLService/Login"] =
      single_request<dataplane::LoginRequest>(std::bind_front(log_in, std::ref(self)));
  methods["/hashicorp.consul.acl.ACLService/Logout"] =
      single_request<dataplane::LogoutRequest>(std::bind_front(log_out, std::ref(self)));
}

}  // namespace troupe::gateway::grpc
