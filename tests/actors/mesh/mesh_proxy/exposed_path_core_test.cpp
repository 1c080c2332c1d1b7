#include "actors/mesh/mesh_proxy/exposed_path_core.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

TEST(exposed_request, is_forwarded_alone_once_it_is_complete) {
  const std::string head =
      "POST /health?a HTTP/1.1\r\nUpgrade: h2c\r\nContent-Length: 0\r\nconnection: Upgrade\r\n\r\n";
  for (std::size_t size = 0; size < head.size(); ++size) {
    const auto read = read_exposed_request(head.substr(0, size), "/health");
    EXPECT_TRUE(read.forwarded.empty() && read.status.empty()) << size;
  }
  EXPECT_EQ(read_exposed_request(head + "GET /admin HTTP/1.1\r\n\r\n", "/health").forwarded,
            "POST /health?a HTTP/1.1\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
}

TEST(exposed_request, is_refused_if_a_server_could_read_another_path) {
  const std::string line = "GET /health HTTP/1.1\r\n";
  const std::pair<std::string, const char*> cases[] = {
      {"GET /healthy HTTP/1.1", "404"},
      {"GET /health/../admin HTTP/1.1", "404"},
      {"GET http://a/health HTTP/1.1", "404"},
      {"GET /health /admin HTTP/1.1", "400"},
      {"GET\t/admin /health HTTP/1.1", "400"},
      {"GET /health?\n\nGET\t/admin HTTP/1.1", "400"},
      {"PRI * HTTP/2.0", "400"},
      {"", "400"},
      {line + "A: b\n\nGET /admin HTTP/1.1", "400"},
      {line + " \r\nGET /admin?: HTTP/1.1", "400"},
      {line + "A: b\r\n c", "400"},
      {line + "A: b\tc", "400"},
      {line + "A", "400"},
      {line + "Content-Length: 10", "501"},
      {line + "transfer-encoding: chunked", "501"},
      {line + "A: " + std::string(16'384, 'a'), "431"}};
  for (const auto& [head, status] : cases) {
    const auto read = read_exposed_request(head + "\r\n\r\n", "/health");
    EXPECT_EQ(read.status.substr(0, 3), status) << head;
    EXPECT_EQ(read.forwarded, "");
  }
}

}  // namespace

}  // namespace troupe::actors::mesh_proxy
