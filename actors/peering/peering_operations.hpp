// What users ask for: a token, an established peering, a deletion. The requests are valid and
// authorized.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/peering/context.hpp"
#include "actors/peering/link_core.hpp"
#include "actors/peering/name_reporter.hpp"
#include "messages/peering/peering_api.pb.h"

namespace troupe::actors::peering {

class peering_operations {
 public:
  using token_handler = std::function<void(m::result<std::string>)>;

  peering_operations(peering_context& context, name_reporter& names);
  ~peering_operations();
  peering_operations(const peering_operations&) = delete;
  peering_operations& operator=(const peering_operations&) = delete;

  void generate_token(m::PeeringTokenRequest request, token_handler done);
  // Gives up on the peer's servers at `deadline`.
  void establish(m::PeeringEstablishRequest request, link_time deadline, done_handler done);
  void remove(const std::string& name, done_handler done);

  void advance();
  bool is_idle() const { return awaiting_ca_.empty() && redemptions_.empty(); }

 private:
  class redemption;
  using identity_handler = std::function<void(m::result<m::PeerIdentity>)>;
  struct ca_waiter {
    link_time deadline;
    identity_handler then;
  };

  void with_identity(identity_handler then);
  void await_ca(ca_waiter waiter);
  void issue_token(const m::PeeringTokenRequest& request, const m::PeerIdentity& own,
                   token_handler done);
  void redeem(m::PeeringEstablishRequest request, link_time deadline, done_handler done);
  m::result<m::PeeringWrite> plan_establishing(const m::PeeringEstablishRequest& request,
                                               const decoded_token& token,
                                               const m::PeerIdentity& own) const;

  peering_context& context_;
  name_reporter& names_;
  std::vector<ca_waiter> awaiting_ca_;
  std::map<std::string, std::shared_ptr<redemption>> redemptions_;  // by peer name
};

}  // namespace troupe::actors::peering
