// What access control costs a read:
//
//   access_control AGENT [SECONDS]
//
// KV GET over 64 connections without ACLs, and with a token of 20 policies under default deny, at a
// server and through a client agent. The two alternate, so that changes in the machine's speed
// affect both. Through the client, the CPU time is that of both agents.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include <unistd.h>

#include "bench/child_process.hpp"
#include "bench/datacenter_agents.hpp"
#include "bench/kept_connection.hpp"
#include "bench/load_client.hpp"
#include "bench/usage.hpp"
#include "bench/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int connections = 64;
constexpr int keys = 1'000;
constexpr int policies = 20;
constexpr int rounds = 6;
constexpr double startup_timeout_ms = 60'000;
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

struct cluster {
  cluster(const std::string& binary, const std::filesystem::path& home,
          const std::vector<std::string>& flags)
      : server(start_one_server(binary, home / "server", server_ports, flags)),
        client(start_client(binary, home / "client", client_ports, server_ports, flags)) {}

  agent_ports server_ports;
  agent_ports client_ports;
  child server;
  child client;
};

void write_keys(const cluster& agents) {
  const auto put = [](std::uint64_t n) {
    return with_token(http_request("PUT", key_of(n), std::string(100, 'v')), first_token);
  };
  const auto began = std::chrono::steady_clock::now();
  while (ask_once(agents.client_ports.http, put(0)) != 200) {
    if (ms_since(began) > startup_timeout_ms)
      give_up("the agents did not accept a write");
    usleep(10'000);
  }
  const kept_connection connection(agents.server_ports.http);
  for (std::uint64_t n = 1; n < keys; ++n)
    connection.ask(put(n));
}

measured measure_gets(const cluster& agents, bool at_client, const std::string& token,
                      double seconds) {
  std::vector<const child*> processes{&agents.server};
  if (at_client)
    processes.push_back(&agents.client);
  const int port = at_client ? agents.client_ports.http : agents.server_ports.http;
  auto result = measure(processes, {port, connections, seconds}, [&](std::uint64_t n) {
    return with_token(http_request("GET", key_of(n * 7919)), token);
  });
  // A refusal is cheap and would pass for a good figure.
  if (result.load.errors != 0 || result.load.answers == 0)
    give_up("a GET failed");
  return result;
}

void compare(const std::string& binary, double seconds) {
  const scratch_directory scratch;
  const cluster plain(binary, scratch.path() / "plain", {"-retry-interval=1s"});
  const cluster with_acls(
      binary, scratch.path() / "acls",
      {"-retry-interval=1s", "-hcl",
       R"(acl { enabled = true, default_policy = "deny", tokens { initial_management = ")" +
           first_token + R"(", agent = ")" + first_token + R"(" } })"});
  write_keys(plain);
  write_keys(with_acls);
  const auto token = token_of_many_policies(with_acls.server_ports.http);
  if (ask_once(with_acls.client_ports.http, http_request("GET", key_of(1))) != 403)
    give_up("a GET without a token was not denied");
  for (const bool at_client : {false, true}) {
    std::vector<double> ratios;
    for (int round = 0; round < rounds; ++round) {
      const auto without = measure_gets(plain, at_client, token, seconds);
      const auto with = measure_gets(with_acls, at_client, token, seconds);
      print("KV GET without ACLs", without);
      print("KV GET, token of 20 policies", with);
      ratios.push_back(with.cpu_us / without.cpu_us);
    }
    std::printf("  CPU per request at a %s, median of ratios %.2f x (target: at most 1.15)\n",
                at_client ? "client" : "server", median(ratios));
  }
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(
      argc, argv, "Pn",
      "access_control AGENT [SECONDS]\n\n"
      "The cost of ACLs for a KV read, at a server and through a client agent.\n"
      "SECONDS: of each load (default: 3).");
  troupe::bench::compare(argv[1], argc > 2 ? std::atof(argv[2]) : 3);
  return 0;
}
