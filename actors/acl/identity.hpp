// Who somebody is that logs in, by the word of an auth method. Pure: what others have to say is
// asked for by whoever calls, who then calls again.
#pragma once

#include <optional>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"
#include "messages/result.hpp"

namespace troupe::actors::reads {

struct identified {
  messages::AclIdentity who;
  std::optional<messages::AclOutsideRequest> to_ask;  // then it is not known yet
  messages::auth::method_config config;               // decoded, for the binding rules
  // Of OIDC: the URL at its start, and the others at its end.
  std::string auth_url;
  std::string person;
  google::protobuf::Map<std::string, std::string> meta;
};

// Fails with Consul's status and text.
messages::result<identified> identify(const messages::AclAuthMethod& method,
                                      const messages::AclLogin& login);

}  // namespace troupe::actors::reads
