#include "messages/mesh/own_port.hpp"

#include <tuple>

#include <gtest/gtest.h>

namespace troupe::messages {
namespace {

TEST(own_port, is_refused_in_each_spelling_of_its_address) {
  const std::tuple<const char*, const char*, bool> cases[] = {{"", "", true},
                                                              {"LocalHost", "::1", true},
                                                              {"::ffff:127.0.0.1", "", true},
                                                              {"0.0.0.0", "127.0.0.1", true},
                                                              {"127.0.0.2", "::", true},
                                                              {"10.0.0.1", "0.0.0.0", true},
                                                              {"App", "app", true},
                                                              {"", "127.0.0.2", false},
                                                              {"10.0.0.1", "", false},
                                                              {"10.0.0.2", "0.0.0.0", false},
                                                              {"app", "0.0.0.0", false}};
  NodeService sidecar;
  sidecar.set_address("10.0.0.1");
  sidecar.mutable_proxy()->set_local_service_port(80);
  for (const auto& [local, bind, is_refused] : cases) {
    sidecar.mutable_proxy()->set_local_service_address(local);
    Upstream upstream;
    upstream.set_local_bind_address(bind);
    upstream.set_local_bind_port(80);
    EXPECT_NE(own_port_refusal(sidecar, upstream).empty(), is_refused) << local << " " << bind;
    upstream.set_local_bind_port(81);
    EXPECT_EQ(own_port_refusal(sidecar, upstream), "");
  }
}

TEST(own_port, does_not_apply_to_a_service_on_a_unix_socket) {
  NodeService sidecar;
  sidecar.mutable_proxy()->set_local_service_socket_path("/run/web");
  sidecar.mutable_proxy()->set_local_service_port(80);
  Upstream upstream;
  upstream.set_local_bind_socket_path("/run/web");
  EXPECT_EQ(own_port_refusal(sidecar, upstream), "");
  upstream.set_local_bind_port(80);
  EXPECT_EQ(own_port_refusal(sidecar, upstream), "");
}

}  // namespace
}  // namespace troupe::messages
