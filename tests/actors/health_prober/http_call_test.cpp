// Answers as they may come, judged as Go's net/http client judges them.
#include <cstdlib>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/health_prober/probes/http2_call.hpp"
#include "http2_server.hpp"

namespace troupe::actors {
namespace {

// The answer in pieces of so many bytes, then the connection's end.
http_response read(const std::string& answer, std::size_t piece, const char* method = "GET") {
  http_request request;
  request.method = method;
  http1_call call(request);
  for (std::size_t at = 0; at < answer.size() && !call.response().is_over(); at += piece)
    call.receive(std::string_view(answer).substr(at, piece));
  if (!call.response().is_over())
    call.receive_end();
  return call.response();
}

struct sent_answer {
  const char* bytes;
  const char* status;
  const char* body = "";
  const char* method = "GET";
};

TEST(http1_call, reads_whatever_gos_client_reads) {
  for (const auto& row : {
           sent_answer{"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "200 OK", "ok"},
           sent_answer{"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
                       "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n",
                       "204 No Content"},
           sent_answer{"HTTP/1.1 200 OK\nContent-Length: 2\n\nok", "200 OK", "ok"},
           sent_answer{"HTTP/1.1 200\r\nContent-Length: 0\r\n\r\n", "200"},
           sent_answer{"HTTP/1.0 200 Fine\r\n\r\nuntil the end", "200 Fine", "until the end"},
           sent_answer{"HTTP/1.1 200 OK\r\n\r\nuntil the end", "200 OK", "until the end"},
           sent_answer{"HTTP/1.1 200 OK\r\nX: a\r\n  b\r\nContent-Length:2\r\n\r\nok", "200 OK",
                       "ok"},
           sent_answer{"HTTP/1.1 200 OK\r\nX y: z\r\nContent-Length : 2\r\n\r\nto the end",
                       "200 OK", "to the end"},
           sent_answer{"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nok",
                       "200 OK", "ok"},
           sent_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTrailer: X\r\n\r\n"
                       "2;why=not\r\nok\r\n1\r\n!\r\n0\r\nX: y\r\n\r\n",
                       "200 OK", "ok!"},
           sent_answer{"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n"
                       "2\r\nok\r\n0\r\n\r\n",
                       "200 OK", "ok"},
           sent_answer{"HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\n", "200 OK", "", "HEAD"},
           // The head decides, whatever becomes of the body.
           sent_answer{"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart", "200 OK", "part"},
           sent_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nokxx", "200 OK",
                       "ok"},
           sent_answer{"HTTP/1.1 101 Switching Protocols\r\nUpgrade: x\r\n\r\n",
                       "101 Switching Protocols"},
       }) {
    for (const std::size_t piece : {1U, 3U, 1000U}) {
      const auto got = read(row.bytes, piece, row.method);
      EXPECT_EQ(got.status, row.status) << row.bytes;
      EXPECT_EQ(got.body, row.body) << row.bytes;
      EXPECT_EQ(std::to_string(got.code), got.status.substr(0, 3));
    }
  }
}

struct refused_answer {
  std::string bytes;
  const char* why;
};

TEST(http1_call, refuses_what_gos_client_refuses) {
  for (const auto& row : {
           refused_answer{"", "EOF"},
           refused_answer{"HTTP/1.1 200 OK\r\nX: y\r\n", "unexpected EOF"},
           refused_answer{"SSH-2.0-x\r\n", "malformed HTTP response \"SSH-2.0-x\""},
           refused_answer{"HTTP/1.1 20 OK\r\n\r\n", "malformed HTTP status code \"20\""},
           refused_answer{"HTTP/1.1 2x0 OK\r\n\r\n", "malformed HTTP status code \"2x0\""},
           refused_answer{"HTTP/one 200 OK\r\n\r\n", "malformed HTTP version \"HTTP/one\""},
           refused_answer{"HTTP/1.1 200 OK\r\nno colon\r\n\r\n",
                          "malformed MIME header: missing colon: \"no colon\""},
           refused_answer{"HTTP/1.1 200 OK\r\n X: y\r\n\r\n",
                          "malformed MIME header initial line: \" X: y\""},
           refused_answer{
               "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\nok!",
               "http: message cannot contain multiple Content-Length headers; got \"2\" and \"3\""},
           refused_answer{"HTTP/1.1 200 OK\r\nContent-Length: -2\r\n\r\nok",
                          "bad Content-Length \"-2\""},
           refused_answer{"HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n",
                          "unsupported transfer encoding"},
           refused_answer{"HTTP/1.1 200 OK\r\nX: " + std::string(1 << 20, 'x'),
                          "net/http: server response headers exceeded 1048576 bytes; aborted"},
       }) {
    const auto got = read(row.bytes, 4096);
    EXPECT_EQ(got.code, 0) << row.bytes.substr(0, 100);
    EXPECT_TRUE(got.error.ends_with(row.why)) << got.error;
  }
}

TEST(http1_call, a_server_that_never_stops_hinting_is_left) {
  std::string hints;
  while (hints.size() < std::size_t{2} << 20)
    hints += "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n";
  EXPECT_NE(read(hints, 4096).error, "unexpected EOF");
}

TEST(http2_call, brings_a_request_there_and_its_answer_back) {
  http2_message seen;
  http2_session server([&seen](const http2_message& request) {
    seen = request;
    http2_message answer;
    answer.headers = {{":status", "429"}, {"location", "/there"}};
    answer.body = std::string(100'000, 'x') + "end";
    return answer;
  });
  http_request request;
  request.method = "PUT";
  request.host = "web.example:80";
  request.target = "/a?b";
  request.headers = {{"X-Two", "1"}, {"Connection", "close"}};
  request.body = std::string(200'000, 'y');
  http2_call call(request);
  std::string body;
  for (std::string bytes; !call.response().is_over();) {
    bytes = call.take_output();
    ASSERT_TRUE(server.receive(bytes.data(), bytes.size()));
    bytes = server.output();
    ASSERT_FALSE(bytes.empty());
    call.receive(bytes);
    body += std::exchange(call.response().body, {});
  }
  EXPECT_EQ(seen.headers[":method"] + " " + seen.headers[":authority"] + seen.headers[":path"],
            "PUT web.example:80/a?b");
  EXPECT_EQ(seen.headers["x-two"], "1");
  EXPECT_FALSE(seen.headers.contains("connection"));
  EXPECT_EQ(seen.body, request.body);
  EXPECT_EQ(call.response().status, "429 Too Many Requests");
  EXPECT_EQ(call.response().header("location"), "/there");
  EXPECT_EQ(body.size(), 100'003U);
}

// Whatever a peer sends, in whatever pieces, a call neither breaks nor takes it for an answer.
TEST(http_call, survives_any_bytes) {
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::srand(seed);
    http_request request;
    std::unique_ptr<http_call> call = std::make_unique<http1_call>(request);
    if (seed % 4 > 1)
      call = std::make_unique<http2_call>(request);
    call->take_output();
    for (int piece = 0; piece < 50 && !call->response().is_over(); ++piece) {
      std::string bytes(static_cast<std::size_t>(std::rand() % 64), '\0');
      for (auto& byte : bytes)
        byte = static_cast<char>(std::rand() % (seed % 2 == 0 ? 256 : 16));
      call->receive(bytes);
      call->take_output();
    }
    EXPECT_EQ(call->response().code, 0);
  }
}

}  // namespace
}  // namespace troupe::actors
