// hashicorp.consul.dns.DNSService
#include <vector>

#include "gateway/dns/names.hpp"
#include "gateway/grpc/services/services_actor.hpp"
#include "messages/dataplane/dataplane.pb.h"
#include "messages/limit_reached.hpp"
#include "messages/limits/dns.hpp"

namespace troupe::gateway::grpc {

namespace {

class dns_reply final : public dns::reply_path {
 public:
  explicit dns_reply(call_ptr rpc) : rpc_(std::move(rpc)) {}

  std::string_view token() const override { return rpc_->token; }

  void send(const dns::client_endpoint& /*to*/, std::span<const std::uint8_t> reply) override {
    if (reply.empty())
      return rpc_->finish({status_code::internal, "failure decoding dns request"});
    dataplane::DnsResponse response;
    response.set_packet(reply.data(), reply.size());
    rpc_->respond(response);
  }

 private:
  call_ptr rpc_;
};

void resolve_packet(dns::dns_entry& resolver, const call_ptr& rpc,
                    const dataplane::DnsRequest& request) {
  thread_local std::vector<std::uint8_t> room(messages::limits::dns_message_bytes_max);
  const std::string_view address = rpc->open->peer_address();
  const auto from = dns::client_endpoint::at(
      dns::parse_address(address.substr(0, address.find('%'))).value_or(dns::named_address()));
  const auto path = std::make_shared<dns_reply>(rpc);
  const auto& packet = request.packet();
  std::size_t bytes = 0;
  const auto outcome =
      resolver.answer({reinterpret_cast<const std::uint8_t*>(packet.data()), packet.size()},
                      {*path, from, request.protocol() == dataplane::DnsRequest::TCP}, room, bytes);
  if (outcome != dns::handled::later)
    path->send(from, {room.data(), outcome == dns::handled::replied ? bytes : 0});
}

void query_dns(services_actor& self, const call_ptr& rpc, const dataplane::DnsRequest& request) {
  if (request.protocol() != dataplane::DnsRequest::TCP &&
      request.protocol() != dataplane::DnsRequest::UDP)
    return rpc->finish({status_code::invalid_argument, "the protocol must be TCP or UDP"});
  if (request.packet().size() > messages::limits::dns_question_bytes_max) {
    messages::limit_reached<"dns_question_bytes_max">();
    return rpc->finish({status_code::invalid_argument, "the DNS query is too large"});
  }
  // A lookup is counted by the rate limits itself, so only an unknown token takes the extra step.
  const auto rule = services_actor::token_rule::may_be_anonymous;
  if (!self.check_token(rpc->token, rule))
    return resolve_packet(*self.settings().dns, rpc, request);
  self.authenticate(rpc, rule,
                    [&self, rpc, request] { resolve_packet(*self.settings().dns, rpc, request); });
}

}  // namespace

void add_dns_service(services_actor& self, method_table& methods) {
  methods["/hashicorp.consul.dns.DNSService/Query"] =
      single_request<dataplane::DnsRequest>(std::bind_front(query_dns, std::ref(self)));
}

}  // namespace troupe::gateway::grpc
