// What the configuration says of certificates that the datacenter's authority gives to agents:
// auto_encrypt and auto_config.
#pragma once

#include <string>
#include <vector>

#include <google/protobuf/struct.pb.h>

#include "messages/agent/config.pb.h"
#include "messages/result.hpp"

namespace troupe::agent {

struct enrollment_options {
  // -- of this node
  bool wanted = false;    // it has a certificate of that authority, and renews it itself
  bool by_token = false;  // and is told by the servers what their agents share
  std::string intro_token;
  std::string intro_token_file;      // or this
  std::vector<std::string> servers;  // host or host:port; none: those that the token names
  std::vector<std::string> names;    // that the certificate is good for besides its own
  std::vector<std::string> addresses;

  // -- of others, who ask this server
  bool anybody = false;                    // client agents without a token
  google::protobuf::Struct authorization;  // as an auth method of the type jwt has it; empty: none
  std::string claim_assertions;            // a filter on what such a token says
  std::string server_claim_assertions;     // for servers too; empty: no such token enrolls one

  bool gives_certificates() const { return wanted || anybody || !authorization.fields().empty(); }
};

// Fails with errc::bad_request and a line that says what must be changed.
messages::result<enrollment_options> enrollment_of(const messages::Config& config);

// Where this node was told by the servers what their agents share, that stands below what it was
// given itself.
messages::result<messages::Config> with_what_agents_share(messages::Config given);

}  // namespace troupe::agent
