// Whom a check reaches where a name has several addresses.
#include "actors/health_prober/probes/dialer.hpp"

#include <optional>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <gtest/gtest.h>

#include "messages/agent/agent.pb.h"
#include "probe_fixture.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;

// A port whose queue is full: who connects hears nothing.
class silent_port {
 public:
  silent_port(boost::asio::io_context& io, const char* address, unsigned short port = 0)
      : acceptor_(io), filler_(io) {
    const tcp::endpoint at(boost::asio::ip::make_address(address), port);
    acceptor_.open(at.protocol());
    acceptor_.set_option(tcp::acceptor::reuse_address(true));
    acceptor_.bind(at);
    acceptor_.listen(0);
    filler_.connect(acceptor_.local_endpoint());
  }

  unsigned short port() const { return acceptor_.local_endpoint().port(); }

 private:
  tcp::acceptor acceptor_;
  tcp::socket filler_;
};

class dialer_test : public probe_fixture {
 protected:
  // A check of a name with these addresses.
  check_result connect_to(const std::vector<const char*>& addresses, unsigned short port) {
    probe_settings settings;
    settings.look_up_name = [addresses](const std::string&) {
      found_addresses found;
      for (const auto* address : addresses)
        found.list.push_back(boost::asio::ip::make_address(address));
      return found;
    };
    environment_ = probe_environment(io_, settings);
    messages::CheckDefinition definition;
    definition.set_tcp("web.example:" + std::to_string(port));
    definition.set_timeout(std::chrono::nanoseconds{timeout_}.count());
    return run(definition);
  }

  std::chrono::milliseconds timeout_ = 4s;
};

TEST_F(dialer_test, the_other_family_joins_in_where_the_first_is_silent) {
  const silent_port v6(io_, "::1");
  const tcp::acceptor v4(io_, {boost::asio::ip::make_address("127.0.0.1"), v6.port()});
  timeout_ = 1500ms;  // less than an address has for itself
  EXPECT_EQ(connect_to({"::1", "127.0.0.1"}, v6.port()).status, check_status::passing);
}

TEST_F(dialer_test, a_silent_address_leaves_time_for_the_next) {
  const silent_port first(io_, "127.0.0.2");
  const tcp::acceptor second(io_, {boost::asio::ip::make_address("127.0.0.1"), first.port()});
  EXPECT_EQ(connect_to({"127.0.0.2", "127.0.0.1"}, first.port()).status, check_status::passing);
}

TEST_F(dialer_test, tells_of_the_first_address_if_none_answers) {
  EXPECT_EQ(connect_to({"127.0.0.2", "::1", "127.0.0.1"}, 1).output,
            "dial tcp 127.0.0.2:1: connect: connection refused");
  const silent_port silent(io_, "127.0.0.1");
  timeout_ = 100ms;
  EXPECT_EQ(connect_to({"127.0.0.1"}, silent.port()).output,
            "dial tcp 127.0.0.1:" + std::to_string(silent.port()) + ": i/o timeout");
}

TEST(dialer, addresses_share_the_time_but_none_has_less_than_two_seconds) {
  EXPECT_EQ(share_of_time(10s, 2), 5s);
  EXPECT_EQ(share_of_time(10s, 9), 2s);
  EXPECT_EQ(share_of_time(1s, 2), 1s);
}

}  // namespace
}  // namespace troupe::actors
