// What access control costs a read:
//
//   access_control AGENT [SECONDS]
//
// KV GET over 64 connections from an agent without access control, and with a token of 20 policies
// from one that denies by default; in turns, so that a slower minute of the machine is both's.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <unistd.h>

#include "bench/child_process.hpp"
#include "bench/datacenter_agents.hpp"
#include "bench/load_client.hpp"
#include "bench/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int connections = 64;
constexpr int keys = 1'000;
constexpr int policies = 20;
constexpr int rounds = 6;
const std::string first_token = "11111111-2222-3333-4444-555555555555";

// Every client sends a token, whether it is looked at or not.
std::string with_token(std::string request, const std::string& token) {
  return request.insert(request.find("\r\n") + 2, "X-Consul-Token: " + token + "\r\n");
}

std::string key_of(std::uint64_t n) {
  return "/v1/kv/app7/" + std::to_string(n % keys);
}

std::string write(int port, const std::string& path, const std::string& body) {
  return answer_to(port, "PUT " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" +
                             "X-Consul-Token: " + first_token + "\r\nContent-Length: " +
                             std::to_string(body.size()) + "\r\n\r\n" + body);
}

std::string token_of_many_policies(int port) {
  std::string links;
  for (int i = 0; i < policies; ++i) {
    const auto name = "p" + std::to_string(i);
    write(port, "/v1/acl/policy",
          R"({"Name":")" + name + R"(","Rules":"key_prefix \"app)" + std::to_string(i) +
              R"(/\" { policy = \"write\" } service_prefix \"s)" + std::to_string(i) +
              R"(\" { policy = \"read\" }"})");
    links += (links.empty() ? "" : ",") + std::string(R"({"Name":")") + name + R"("})";
  }
  return member_of(write(port, "/v1/acl/token", R"({"Policies":[)" + links + "]}"), "SecretID");
}

// False: there was nothing to measure.
bool compare(const std::string& binary, double seconds) {
  const scratch_directory scratch;
  const std::array<agent_ports, 2> ports;
  const child open = start_one_server(binary, scratch.path() / "open", ports[0]);
  const child locked = start_one_server(
      binary, scratch.path() / "locked", ports[1],
      {"-hcl", R"(acl { enabled = true, default_policy = "deny", tokens { initial_management = ")" +
                   first_token + R"(" } })"});
  for (const auto& each : ports) {
    while (ask_once(each.http, with_token(http_request("PUT", key_of(0), "v"), first_token)) != 200)
      usleep(10'000);
    run_load({each.http, connections, 1}, [](std::uint64_t n) {
      return with_token(http_request("PUT", key_of(n), std::string(100, 'v')), first_token);
    });
  }
  const auto token = token_of_many_policies(ports[1].http);
  if (token.empty() ||
      ask_once(ports[1].http, with_token(http_request("GET", key_of(1)), token)) != 200) {
    std::fprintf(stderr, "the token of many policies was not made\n");
    return false;
  }
  const auto get = [&](std::uint64_t n) {
    return with_token(http_request("GET", key_of(n * 7919)), token);
  };
  std::vector<double> ratios;
  for (int round = 0; round < rounds; ++round) {
    const auto without = measure({&open}, {ports[0].http, connections, seconds}, get);
    const auto with = measure({&locked}, {ports[1].http, connections, seconds}, get);
    print("KV GET without access control", without);
    print("KV GET, token of 20 policies", with);
    ratios.push_back(with.cpu_us / without.cpu_us);
  }
  std::printf("  CPU a request, median of ratios  %9.2f x\n", median(ratios));
  return true;
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "access_control AGENT [SECONDS]\n");
    return 2;
  }
  return troupe::bench::compare(argv[1], argc > 2 ? std::atof(argv[2]) : 3) ? 0 : 1;
}
