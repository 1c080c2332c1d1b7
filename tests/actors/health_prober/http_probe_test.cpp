#include <list>
#include <string>

#include <gtest/gtest.h>

#include "http2_server.hpp"
#include "messages/agent/agent.pb.h"
#include "probe_fixture.hpp"
#include "relay.hpp"
#include "scripted_server.hpp"
#include "test_certificate.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

std::string response(const std::string& status, const std::string& body = "",
                     const std::string& more = "") {
  return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" +
         more + "\r\n" + body;
}

class http_probe_test : public probe_fixture {
 protected:
  static messages::CheckDefinition to(const std::string& url) {
    messages::CheckDefinition definition;
    definition.set_http(url);
    return definition;
  }
  static void set_timeout(messages::CheckDefinition& definition,
                          std::chrono::milliseconds timeout) {
    definition.set_timeout(std::chrono::nanoseconds{timeout}.count());
  }
};

TEST_F(http_probe_test, judges_by_the_status_code) {
  struct judged {
    const char* status;
    check_status expected;
  };
  for (const auto& one :
       {judged{"200 OK", check_status::passing}, judged{"204 No Content", check_status::passing},
        judged{"429 Too Many Requests", check_status::warning},
        judged{"404 Not Found", check_status::critical},
        judged{"503 Service Unavailable", check_status::critical}}) {
    const std::string status = one.status;
    const std::string body = status == "204 No Content" ? "" : "all of it";
    scripted_server server(io_, [&](const auto&) { return response(status, body); });
    const auto url = "http://" + server.address() + "/health";
    EXPECT_EQ(run(to(url)),
              (check_result{one.expected, "HTTP GET " + url + ": " + status + " Output: " + body}));
  }
}

TEST_F(http_probe_test, sends_what_the_definition_says_and_consuls_defaults) {
  scripted_server server(io_, [](const auto&) { return response("200 OK"); });
  auto definition = to("http://" + server.address() + "/a?b=c");
  run(definition);
  EXPECT_NE(server.heads().at(0).find("GET /a?b=c HTTP/1.1\r\n"), std::string::npos);
  EXPECT_NE(server.heads()[0].find("User-Agent: Consul Health Check\r\n"), std::string::npos);
  EXPECT_NE(server.heads()[0].find("Accept: text/plain, text/*, */*\r\n"), std::string::npos);

  definition.set_method("POST");
  definition.set_body("ping");
  (*definition.mutable_header())["X-Two"].add_values("1");
  (*definition.mutable_header())["X-Two"].add_values("2");
  (*definition.mutable_header())["Host"].add_values("other.example");
  (*definition.mutable_header())["user-agent"].add_values("mine");
  run(definition);
  const auto& head = server.heads().at(1);
  EXPECT_NE(head.find("POST /a?b=c HTTP/1.1\r\n"), std::string::npos);
  EXPECT_NE(head.find("Host: other.example\r\n"), std::string::npos);
  EXPECT_NE(head.find("X-Two: 1\r\n"), std::string::npos);
  EXPECT_NE(head.find("X-Two: 2\r\n"), std::string::npos);
  EXPECT_NE(head.find("user-agent: mine\r\n"), std::string::npos);
  EXPECT_EQ(head.find("Consul Health Check"), std::string::npos);
  EXPECT_NE(head.find("Content-Length: 4\r\n"), std::string::npos);
}

TEST_F(http_probe_test, refuses_to_send_what_would_split_a_request) {
  auto definition = to("http://127.0.0.1:1/");
  (*definition.mutable_header())["X"].add_values("a\r\nEvil: 1");
  EXPECT_EQ(run(definition).output,
            "Get \"http://127.0.0.1:1/\": net/http: invalid header field value for \"X\"");
  definition = to("http://127.0.0.1:1/");
  definition.set_method("GET / HTTP/1.1\r\nEvil:");
  EXPECT_EQ(run(definition).status, check_status::critical);
}

TEST_F(http_probe_test, tells_failures_in_gos_words) {
  EXPECT_EQ(run(to("http://127.0.0.1:1/x")),
            (check_result{check_status::critical,
                          "Get \"http://127.0.0.1:1/x\": dial tcp 127.0.0.1:1: connect: connection "
                          "refused"}));
  EXPECT_EQ(run(to("ftp://x/")).output, "Get \"ftp://x/\": unsupported protocol scheme \"ftp\"");
  scripted_server closing(io_, [](const auto&) { return ""; });
  const auto url = "http://" + closing.address() + "/";
  EXPECT_EQ(run(to(url)).output, "Get \"" + url + "\": EOF");
}

TEST_F(http_probe_test, gives_up_at_its_timeout) {
  scripted_server silent(io_, [](const auto&) { return std::nullopt; });
  const auto url = "http://" + silent.address() + "/";
  auto definition = to(url);
  set_timeout(definition, std::chrono::milliseconds{200});
  EXPECT_EQ(run(definition).output, "Get \"" + url +
                                        "\": context deadline exceeded (Client.Timeout exceeded "
                                        "while awaiting headers)");
}

TEST_F(http_probe_test, gives_up_whatever_it_is_at_when_the_time_is_over) {
  scripted_server silent(io_, [](const auto&) { return std::nullopt; });
  auto definition = to("http://" + silent.address() + "/");
  for (auto timeout = 1us; timeout < 500us && !HasFailure(); timeout += 1us) {
    definition.set_timeout(std::chrono::nanoseconds{timeout}.count());
    EXPECT_EQ(run(definition).status, check_status::critical);
  }
}

TEST_F(http_probe_test, judges_by_the_head_where_the_body_never_ends) {
  scripted_server server(
      io_, [](const auto&) { return "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart"; });
  const auto url = "http://" + server.address() + "/";
  EXPECT_EQ(run(to(url)),
            (check_result{check_status::passing, "HTTP GET " + url + ": 200 OK Output: part"}));
}

TEST_F(http_probe_test, keeps_the_end_of_a_huge_body_and_reads_no_more_than_a_bound) {
  const std::string large = std::string(200'000, 'x') + "end";
  scripted_server server(io_, [&](const auto&) { return response("200 OK", large); });
  const auto prefix = "HTTP GET http://" + server.address() + "/: 200 OK Output: ";
  EXPECT_EQ(run(to("http://" + server.address() + "/")).output,
            prefix + large.substr(large.size() - 4096));

  scripted_server endless(
      io_, [&](const auto&) { return "HTTP/1.1 200 OK\r\n\r\n" + std::string(8 << 20, 'y'); });
  EXPECT_EQ(run(to("http://" + endless.address() + "/")).status, check_status::passing);
}

TEST_F(http_probe_test, follows_redirects_to_the_same_host_only) {
  scripted_server other(io_, [](const auto&) { return response("200 OK", "other"); });
  scripted_server server(io_, [&](const std::string& head) {
    if (head.find(" /same ") != std::string::npos)
      return response("302 Found", "", "Location: /there\r\n");
    if (head.find(" /away ") != std::string::npos)
      return response("302 Found", "", "Location: http://localhost:" + other.port() + "/\r\n");
    if (head.find(" /loop ") != std::string::npos)
      return response("302 Found", "", "Location: /loop\r\n");
    return response("200 OK", "there");
  });
  const auto base = "http://" + server.address();
  EXPECT_EQ(run(to(base + "/same")).output, "HTTP GET " + base + "/same: 200 OK Output: there");
  EXPECT_EQ(
      run(to(base + "/away")).output,
      "HTTP GET " + base +
          "/away: 302 Found (redirect not followed: it leads to another host, localhost) Output: ");
  EXPECT_TRUE(other.heads().empty());
  EXPECT_EQ(run(to(base + "/loop")).status, check_status::critical);
  EXPECT_EQ(server.heads().size(), 2U + 1U + 11U);
  auto definition = to(base + "/same");
  definition.set_disable_redirects(true);
  EXPECT_EQ(run(definition).output, "HTTP GET " + base + "/same: 302 Found Output: ");
}

TEST_F(http_probe_test, a_user_in_the_url_authenticates_and_its_password_is_not_shown) {
  scripted_server server(io_, [](const auto&) { return response("200 OK"); });
  const auto result = run(to("http://me:sec%40ret@" + server.address() + "/"));
  EXPECT_EQ(result.output, "HTTP GET http://me:***@" + server.address() + "/: 200 OK Output: ");
  EXPECT_NE(server.heads().at(0).find("Authorization: Basic bWU6c2VjQHJldA==\r\n"),
            std::string::npos);
  EXPECT_NE(server.heads()[0].find("Host: " + server.address() + "\r\n"), std::string::npos);
  EXPECT_EQ(run(to("http://me:secret@127.0.0.1:1/")).output.find("secret"), std::string::npos);
  EXPECT_EQ(run(to("http://me:sec/ret@127.0.0.1:1/")).output.find("sec"), std::string::npos);
}

TEST_F(http_probe_test, passes_over_hints_and_what_lines_lack) {
  scripted_server server(io_, [](const auto&) {
    return "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200\nContent-Length: 4\n\nfine";
  });
  const auto url = "http://" + server.address() + "/";
  EXPECT_EQ(run(to(url)), passing("HTTP GET " + url + ": 200 Output: fine"));
}

TEST_F(http_probe_test, shows_a_packed_body_unpacked) {
  // printf 'unpacked' | gzip -n
  const std::string packed(
      "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03\x2b\xcd\x2b\x48"
      "\x4c\xce\x4e\x4d\x01\x00\x96\x62\x2f\xca\x08\x00\x00\x00",
      28);
  scripted_server server(
      io_, [&](const auto&) { return response("200 OK", packed, "Content-Encoding: gzip\r\n"); });
  const auto url = "http://" + server.address() + "/";
  EXPECT_EQ(run(to(url)), passing("HTTP GET " + url + ": 200 OK Output: unpacked"));
  EXPECT_NE(server.heads().at(0).find("Accept-Encoding: gzip\r\n"), std::string::npos);
}

TEST_F(http_probe_test, takes_an_answer_that_comes_before_the_request_is_sent) {
  // Reads the head alone, answers and keeps the connection.
  boost::asio::ip::tcp::acceptor acceptor(io_, {boost::asio::ip::make_address("127.0.0.1"), 0});
  acceptor.set_option(boost::asio::socket_base::receive_buffer_size(4096));
  boost::asio::ip::tcp::socket peer(io_);
  const auto answer = response("200 OK", "early");
  acceptor.async_accept(peer, [&](auto) {
    boost::asio::async_write(peer, boost::asio::buffer(answer), [](auto, auto) {});
  });
  const auto url = "http://127.0.0.1:" + std::to_string(acceptor.local_endpoint().port()) + "/";
  auto definition = to(url);
  definition.set_method("PUT");
  definition.set_body(std::string(std::size_t{8} << 20, 'x'));  // more than any buffer takes
  set_timeout(definition, std::chrono::seconds{5});
  EXPECT_EQ(run(definition), passing("HTTP PUT " + url + ": 200 OK Output: early"));
}

class http_proxy_test : public http_probe_test {
 protected:
  void go_by(const std::string& proxy) {
    probe_settings settings;
    settings.proxies = {};
    settings.proxies.http = proxy;
    settings.proxies.https = proxy;
    settings.look_up_name = [](const std::string& host) {
      ADD_FAILURE() << host << " is the proxy's to look up";
      return found_addresses{};
    };
    environment_ = probe_environment(io_, settings);
  }
};

TEST_F(http_proxy_test, tells_a_proxy_the_whole_url) {
  scripted_server proxy(io_, [](const auto&) { return response("200 OK", "by proxy"); });
  go_by("me:secret@" + proxy.address());
  EXPECT_EQ(run(to("http://web.example/a?b")),
            passing("HTTP GET http://web.example/a?b: 200 OK Output: by proxy"));
  const auto& head = proxy.heads().at(0);
  EXPECT_EQ(head.find("GET http://web.example/a?b HTTP/1.1\r\nHost: web.example\r\n"), 0U);
  EXPECT_NE(head.find("Proxy-Authorization: Basic bWU6c2VjcmV0\r\n"), std::string::npos);
}

TEST_F(http_proxy_test, tells_why_a_proxy_leads_nowhere) {
  scripted_server proxy(io_, [](const auto&) { return response("403 Forbidden"); });
  go_by(proxy.address());
  EXPECT_EQ(run(to("https://web.example/")).output, "Get \"https://web.example/\": Forbidden");
  EXPECT_EQ(
      proxy.heads().at(0).find("CONNECT web.example:443 HTTP/1.1\r\nHost: web.example:443\r\n"),
      0U);
  go_by("127.0.0.1:1");
  EXPECT_EQ(run(to("http://web.example/")).output,
            "Get \"http://web.example/\": proxyconnect tcp: dial tcp 127.0.0.1:1: connect: "
            "connection refused");
}

class https_probe_test : public http_probe_test {
 protected:
  // As run(), in an environment that trusts the test's certificate.
  check_result run_trusting(const messages::CheckDefinition& definition) {
    probe_settings settings;
    settings.tls.ca_file = certificate_.file();
    environment_ = probe_environment(io_, settings);
    return run(definition);
  }

  test_certificate certificate_;
  std::unique_ptr<boost::asio::ssl::context> tls_ = certificate_.server_context();
  scripted_server server_{io_, [](const auto&) { return response("200 OK", "safe"); }, tls_.get()};
  std::string url_ = "https://" + server_.address() + "/";
};

TEST_F(https_probe_test, verifies_its_peer) {
  EXPECT_EQ(run(to(url_)).output, "Get \"" + url_ +
                                      "\": tls: failed to verify certificate: x509: certificate "
                                      "signed by unknown authority");
  EXPECT_EQ(run_trusting(to(url_)).output, "HTTP GET " + url_ + ": 200 OK Output: safe");
}

TEST_F(https_probe_test, expects_the_server_name_it_is_told) {
  auto definition = to(url_);
  definition.set_tls_server_name("db.example");
  EXPECT_EQ(run_trusting(definition).status, check_status::passing);
  definition.set_tls_server_name("web.example");
  EXPECT_EQ(run_trusting(definition).output,
            "Get \"" + url_ +
                "\": tls: failed to verify certificate: x509: certificate is valid for "
                "db.example, not web.example");
}

TEST_F(https_probe_test, trusts_anybody_only_if_told_so) {
  auto definition = to(url_);
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition).status, check_status::passing);
}

TEST_F(https_probe_test, refuses_a_name_that_is_a_common_name_alone) {
  const test_certificate old("db.example", "");
  const auto tls = old.server_context();
  scripted_server server(
      io_, [](const auto&) { return response("200 OK"); }, tls.get());
  probe_settings settings;
  settings.tls.ca_file = old.file();
  environment_ = probe_environment(io_, settings);
  auto definition = to("https://" + server.address() + "/");
  definition.set_tls_server_name("db.example");
  EXPECT_EQ(run(definition).output,
            "Get \"https://" + server.address() +
                "/\": tls: failed to verify certificate: x509: certificate relies on legacy Common "
                "Name field, use SANs instead");
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition).status, check_status::passing);
}

TEST_F(https_probe_test, speaks_http2_where_the_server_chooses_it) {
  http2_message seen;
  http2_server server(
      io_,
      [&seen](const http2_message& request) {
        seen = request;
        http2_message answer;
        answer.headers = {{":status", "200"}};
        answer.body = "new";
        return answer;
      },
      tls_.get());
  auto definition = to("https://me:secret@" + server.address() + "/a");
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition),
            passing("HTTP GET https://me:***@" + server.address() + "/a: 200 OK Output: new"));
  EXPECT_EQ(seen.headers[":authority"] + seen.headers[":path"], server.address() + "/a");
  EXPECT_EQ(seen.headers["user-agent"], "Consul Health Check");
  EXPECT_EQ(seen.headers["authorization"], "Basic bWU6c2VjcmV0");
}

// A server of https behind a proxy: by CONNECT, by CONNECT inside the proxy's own TLS, by SOCKS5.
class https_proxy_test : public https_probe_test {
 protected:
  check_result run_by(const std::string& proxy) {
    probe_settings settings;
    settings.proxies = {};
    settings.proxies.https = proxy;
    settings.tls.ca_file = certificate_.file();
    environment_ = probe_environment(io_, settings);
    auto definition = to("https://db.example/");
    return run(definition);
  }

  const check_result safe_ = passing("HTTP GET https://db.example/: 200 OK Output: safe");
  const relay::greeting connected_{"HTTP/1.1 200 Connection established\r\n\r\n"};
};

TEST_F(https_proxy_test, is_led_to_the_server) {
  const relay proxy(io_, server_.port(), connected_);
  EXPECT_EQ(run_by("http://" + proxy.address()), safe_);
  EXPECT_EQ(proxy.messages().at(0).find("CONNECT db.example:443 HTTP/1.1\r\n"), 0U);
}

TEST_F(https_proxy_test, is_led_there_inside_the_proxys_own_tls) {
  const relay proxy(io_, server_.port(), connected_, tls_.get());
  EXPECT_EQ(run_by("https://" + proxy.address()), safe_);
}

TEST_F(https_proxy_test, is_led_there_by_socks5) {
  using namespace std::string_literals;
  const auto done = "\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00"s;
  const relay open(io_, server_.port(), {"\x05\x00"s, done});
  EXPECT_EQ(run_by("socks5://" + open.address()), safe_);
  EXPECT_EQ(open.messages().at(1), "\x05\x01\x00\x03\x0a"s + "db.example" + "\x01\xbb"s);
  const relay closed(io_, server_.port(), {"\x05\x02"s, "\x01\x00"s, done});
  EXPECT_EQ(run_by("socks5://me:secret@" + closed.address()), safe_);
  EXPECT_EQ(closed.messages().at(1), "\x01\x02me\x06secret"s);
  const relay refusing(io_, server_.port(), {"\x05\x00"s, "\x05\x05\x00\x01\x00"s});
  EXPECT_EQ(run_by("socks5://" + refusing.address()).output,
            "Get \"https://db.example/\": unknown error connection refused");
}

TEST_F(https_proxy_test, rejects_the_socks5_responses_that_go_rejects) {
  using namespace std::string_literals;
  const std::pair<relay::greeting, std::string> cases[] = {
      {{"HTTP/1.1 400 Bad Request\r\n\r\n"}, "unexpected protocol version 72"},
      {{"\4\2"}, "unexpected protocol version 4"},
      {{"\5\xff"}, "no acceptable authentication methods"},
      {{"\5\1"}, "unsupported authentication method 1"},
      {{"\5\2", "\5\0"s}, "invalid username/password version"},
      {{"\5\2", "\1\1"}, "username/password authentication failed"},
      {{"\5\0"s, "\4\0\0\1hostpp"s}, "unexpected protocol version 4"},
      {{"\5\0"s, "\5\0\1\1hostpp"s}, "non-zero reserved field"},
      {{"\5\0"s, "\5\0\0\2\0pp"s}, "unknown address type 2"},
      {{"\5\0"s, "\5\4\0\1"s}, "unknown error host unreachable"}};
  std::list<relay> proxies;  // each must outlive its coroutine
  for (const auto& [responses, error] : cases) {
    const auto& proxy = proxies.emplace_back(io_, server_.port(), responses);
    EXPECT_EQ(run_by("socks5://me:secret@" + proxy.address()).output,
              "Get \"https://db.example/\": " + error);
  }
}

TEST_F(https_proxy_test, accepts_the_socks5_handshakes_that_go_accepts) {
  using namespace std::string_literals;
  const relay unoffered_method(io_, server_.port(), {"\5\2", "\5\0\0\3\4namepp"s});
  EXPECT_EQ(run_by("socks5://" + unoffered_method.address()), safe_);
  const std::string longest(255, 'x');
  const relay ipv6(io_, server_.port(), {"\5\2", "\1\0"s, "\5\0\0\4"s + std::string(18, 'a')});
  EXPECT_EQ(run_by("socks5://" + longest + ":" + longest + "@" + ipv6.address()), safe_);
}

TEST_F(https_probe_test, says_that_a_peer_speaks_no_tls) {
  scripted_server plain(io_, [](const auto&) { return response("400 Bad Request"); });
  messages::CheckDefinition definition;
  definition.set_tcp(server_.address());
  definition.set_tcp_use_tls(true);
  definition.set_tls_skip_verify(true);
  EXPECT_EQ(run(definition).output, "TCP+TLS connect " + server_.address() + ": Success");
  auto https = to("https://" + plain.address() + "/");
  set_timeout(https, std::chrono::milliseconds{300});
  EXPECT_EQ(run(https).status, check_status::critical);
}

}  // namespace
}  // namespace troupe::actors
