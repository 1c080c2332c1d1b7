// Against a daemon of the test's own.
#include <map>
#include <memory>
#include <string>

#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>

#include "actors/health_prober/probes/docker_output.hpp"
#include "tests/actors/health_prober/probe_fixture.hpp"
#include "tests/actors/health_prober/scripted_server.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

std::string framed(char stream, const std::string& text) {
  std::string head{stream, 0, 0, 0, 0, 0, 0, 0};
  head[6] = static_cast<char>(text.size() >> 8U);
  head[7] = static_cast<char>(text.size() & 0xffU);
  return head + text;
}

std::string answer(const std::string& status, const std::string& body) {
  return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         body;
}

TEST(docker_output, is_the_text_behind_the_heads_however_it_is_cut) {
  const auto sent = framed(1, "out\n") + framed(2, "") + framed(2, std::string(300, 'e'));
  for (std::size_t size = 1; size < sent.size(); ++size) {
    docker_output output(1000);
    for (std::size_t at = 0; at < sent.size(); at += size)
      output.append(std::string_view(sent).substr(at, size));
    ASSERT_EQ(output.text().text(), "out\n" + std::string(300, 'e')) << size;
  }
}

class docker_probe_test : public probe_fixture {
 protected:
  // By the first line of a request, without its version.
  std::optional<std::string> play(const std::string& head) {
    const auto line = head.substr(0, head.find(" HTTP/"));
    asked_.push_back(line);
    const auto found = answers_.find(line);
    return found == answers_.end() ? std::nullopt : std::optional(found->second);
  }

  check_result look(const std::string& docker_host, const std::string& container = "web") {
    probe_settings settings;
    settings.docker_host = docker_host;
    probe_environment environment(io_, settings);
    messages::CheckDefinition definition;
    definition.add_args("/bin/check");
    definition.set_docker_container_id(container);
    definition.set_timeout(std::chrono::nanoseconds(timeout_).count());
    definition.set_output_max_size(20);
    const auto probe = make_probe(plan(definition), environment);
    EXPECT_TRUE(probe);
    std::optional<check_result> result;
    (*probe)->start([&](check_result told) { result = std::move(told); });
    const auto limit = std::chrono::steady_clock::now() + 20s;
    while (!result && std::chrono::steady_clock::now() < limit)
      io_.run_one_for(100ms);
    EXPECT_TRUE(result) << "the probe never ended";
    return result.value_or(check_result{});
  }
  check_result look() { return look("tcp://" + daemon_.address()); }

  std::chrono::milliseconds timeout_ = 10s;
  std::vector<std::string> asked_;
  std::map<std::string, std::string> answers_{
      {"POST /containers/web/exec", answer("201 Created", R"({"Id":"e1"})")},
      {"POST /exec/e1/start", "HTTP/1.1 200 OK\r\n\r\n" + framed(1, "all is well")},
      {"GET /exec/e1/json", answer("200 OK", R"({"Running":false,"ExitCode":0,"Pid":7})")}};
  scripted_server daemon_{io_, [this](const std::string& head) { return play(head); }};
};

TEST_F(docker_probe_test, the_exit_code_decides_as_a_scripts_does) {
  EXPECT_EQ(look(), (check_result{check_status::passing, "all is well"}));
  EXPECT_EQ(asked_, (std::vector<std::string>{"POST /containers/web/exec", "POST /exec/e1/start",
                                              "GET /exec/e1/json"}));
  answers_["GET /exec/e1/json"] = answer("200 OK", R"({"Running":false,"ExitCode":1})");
  EXPECT_EQ(look().status, check_status::warning);
  answers_["GET /exec/e1/json"] = answer("200 OK", R"({"Running":false,"ExitCode":127})");
  EXPECT_EQ(look().status, check_status::critical);
}

TEST_F(docker_probe_test, an_unreadable_exit_code_is_critical) {
  for (const char* body : {"", "<html>", R"({"Running":false,"Exit)", R"({"ExitCode":"2"})"}) {
    answers_["GET /exec/e1/json"] = answer("200 OK", body);
    const auto result = look();
    EXPECT_EQ(result.status, check_status::critical) << body;
    EXPECT_TRUE(result.output.starts_with("inspect exec failed: invalid response: ")) << body;
  }
}

TEST_F(docker_probe_test, keeps_the_end_of_a_long_output) {
  answers_["POST /exec/e1/start"] =
      "HTTP/1.1 200 OK\r\n\r\n" + framed(1, std::string(90, 'a')) + framed(2, "the end");
  EXPECT_EQ(look().output, "Captured 20 of 97 bytes\n...\n" + std::string(13, 'a') + "the end");
}

TEST_F(docker_probe_test, tells_what_the_daemon_refuses) {
  answers_["POST /containers/web/exec"] =
      answer("404 Not Found", R"({"message":"No such container: web"})");
  EXPECT_EQ(look(), critical("create exec failed: No such container: web (status 404)"));
  EXPECT_EQ(look("tcp://" + daemon_.address(), "../secrets").output,
            "invalid container name: ../secrets");
  EXPECT_EQ(look("ssh://a").output,
            "Cannot connect to the Docker daemon: DOCKER_HOST must start with unix:// or tcp://");
}

TEST_F(docker_probe_test, waits_no_longer_than_its_timeout) {
  timeout_ = 50ms;
  answers_.erase("POST /exec/e1/start");  // silent
  EXPECT_EQ(look(), critical("Timed out (50ms) running check"));
  answers_["POST /exec/e1/start"] = "HTTP/1.1 200 OK\r\n\r\n";
  answers_["GET /exec/e1/json"] = answer("200 OK", R"({"Running":true})");
  EXPECT_EQ(look(), critical("Timed out (50ms) running check"));
}

TEST_F(docker_probe_test, finds_the_daemon_at_its_socket) {
  using local = boost::asio::local::stream_protocol;
  const tests::temporary_directory folder;
  const auto path = (folder.path() / "docker.sock").string();
  EXPECT_EQ(look("unix://" + path).output, "Cannot connect to the Docker daemon: dial unix " +
                                               path + ": No such file or directory");
  local::acceptor door(io_, local::endpoint(path));
  boost::asio::co_spawn(
      io_,
      [&]() -> boost::asio::awaitable<void> {
        for (;;) {
          auto client = co_await door.async_accept(boost::asio::use_awaitable);
          std::string head;
          auto buffer = boost::asio::dynamic_buffer(head);
          co_await boost::asio::async_read_until(client, buffer, "\r\n\r\n",
                                                 boost::asio::use_awaitable);
          const auto told = play(head).value_or("");
          co_await boost::asio::async_write(client, boost::asio::buffer(told),
                                            boost::asio::use_awaitable);
        }
      },
      boost::asio::detached);
  EXPECT_EQ(look("unix://" + path), passing("all is well"));
}

}  // namespace
}  // namespace troupe::actors
