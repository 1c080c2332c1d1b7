// The messages of an OIDC login by authorization code, with PKCE. Pure.
//
// The invariant: a server stores nothing until a login has succeeded, so any server can finish it,
// but only for the client that began it. The state carries the rest under a MAC, which also covers
// the client's secret nonce. The ID token's nonce and the PKCE verifier are derived likewise.
#pragma once

#include <string>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"
#include "messages/hcl/value.hpp"

namespace troupe::actors::reads {

class oidc_login {
 public:
  // Validates the request. The arguments must outlive the result.
  static messages::result<oidc_login> open(const messages::AclAuthMethod& method,
                                           const messages::auth::jwt_config& config,
                                           const messages::AclLogin& login);

  const messages::AclOidcState& state() const { return state_; }

  // `provider` is the discovery document.
  messages::result<std::string> auth_url(const messages::hcl::value& provider) const;
  messages::result<messages::AclOutsideRequest> code_exchange(
      const messages::hcl::value& provider) const;
  messages::result<messages::AclOutsideRequest> user_info_request(
      const messages::hcl::value& provider, const std::string& access_token) const;

  // Whether the user info could add to what the ID token says.
  bool lacks_claims(const messages::hcl::value& claims) const;
  // What an ID token needs beyond a JWT's validation.
  messages::result<void> check_id_token(const messages::hcl::value& claims) const;
  // To append to a validation error. Empty: the clocks agree.
  std::string clock_skew_text(const messages::hcl::value& claims) const;

 private:
  oidc_login(const messages::AclAuthMethod& method, const messages::auth::jwt_config& config,
             const messages::auth::oidc_client& client, const messages::AclLogin& login)
      : method_(&method), config_(&config), client_(&client), login_(&login) {}

  messages::result<void> begin();
  messages::result<void> resume();
  std::string derive(const std::string& purpose) const;
  messages::result<std::string> endpoint(const messages::hcl::value& provider,
                                         const std::string& name) const;

  const messages::AclAuthMethod* method_;
  const messages::auth::jwt_config* config_;
  const messages::auth::oidc_client* client_;
  const messages::AclLogin* login_;
  messages::AclOidcState state_;
  std::string payload_;  // the state, in Base64
};

// By which people know the subject of these claims. Empty: they name none.
std::string person_in(const messages::hcl::value& claims);

}  // namespace troupe::actors::reads
