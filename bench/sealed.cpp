// What it costs to seal connections:
//
//   sealed AGENT [SECONDS]
//
// KV GET over HTTPS beside the same over HTTP, on kept connections; one connection for each
// request, beside nginx; KV PUT of three servers with sealed links beside three with plain ones. In
// turns, so that a slower minute of the machine is both's.
#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <openssl/ssl.h>
#include <unistd.h>

#include "bench/child_process.hpp"
#include "bench/datacenter_agents.hpp"
#include "bench/load_client.hpp"
#include "bench/usage.hpp"
#include "bench/yardsticks.hpp"
#include "messages/ca/issue.hpp"

namespace troupe::bench {

namespace {

namespace certificates = messages::certificates;
using clock = std::chrono::steady_clock;

constexpr int connections = 64;
constexpr int keys = 1'000;
constexpr int rounds = 5;

std::string get(std::uint64_t n) {
  return http_request("GET", "/v1/kv/bench/" + std::to_string(n * 7919 % keys));
}
std::string put(std::uint64_t n) {
  return http_request("PUT", "/v1/kv/bench/" + std::to_string(n % keys), std::string(100, 'v'));
}

std::string write(const std::filesystem::path& file, const std::string& text) {
  std::ofstream(file) << text;
  return file.string();
}

// The settings of an agent with a certificate, which every one may share here.
std::string certificate_settings(const std::filesystem::path& folder) {
  const auto now = std::time(nullptr);
  const auto authority = certificates::make_authority({.common_name = "bench",
                                                       .not_before_unix_s = now,
                                                       .days = 1,
                                                       .only_names = {},
                                                       .cluster_id = {}});
  const auto made =
      certificates::sign_certificate(*authority, {.common_name = "server.dc1.consul",
                                                  .names = {"server.dc1.consul", "localhost"},
                                                  .addresses = {"127.0.0.1"},
                                                  .for_servers = true,
                                                  .not_before_unix_s = now,
                                                  .days = 1});
  return "tls { defaults { ca_file = \"" + write(folder / "ca.pem", authority->certificate) +
         "\", cert_file = \"" + write(folder / "own.pem", made->certificate) + "\", key_file = \"" +
         write(folder / "own-key.pem", made->key) + "\" ";
}

// Connects, asks once and hangs up, over and over; several at a time. For something that is not
// there: it is about the connection.
double new_connections_a_second(int port, ssl_ctx_st* tls, double seconds) {
  constexpr int at_a_time = 8;
  std::atomic<int> count{0};
  const auto end = clock::now() + std::chrono::duration<double>(seconds);
  std::vector<std::thread> clients;
  for (int i = 0; i < at_a_time; ++i)
    clients.emplace_back([&] {
      const auto request = http_request("GET", "/none");
      std::array<char, 4096> buffer{};
      for (; clock::now() < end; ++count) {
        const int descriptor = connect_to(port);
        SSL* sealed = seal(tls, descriptor);
        if (SSL_write(sealed, request.data(), static_cast<int>(request.size())) <= 0 ||
            SSL_read(sealed, buffer.data(), buffer.size()) <= 0)
          std::exit(1);
        SSL_free(sealed);
        ::close(descriptor);
      }
    });
  for (auto& client : clients)
    client.join();
  return count / seconds;
}

// With the agent's certificate; what it answers is as long as a key's value here.
std::optional<child> start_nginx(const std::filesystem::path& home, int port) {
  const char* given = std::getenv("NGINX_PROGRAM");
  const std::string program = given != nullptr ? given : "/usr/sbin/nginx";
  if (!std::filesystem::exists(program))
    return std::nullopt;
  const auto settings =
      write(home / "nginx.conf",
            "daemon off; worker_processes auto; pid " + (home / "nginx.pid").string() +
                "; error_log /dev/null; events {} http { access_log off; client_body_temp_path " +
                home.string() + "; proxy_temp_path " + home.string() + "; fastcgi_temp_path " +
                home.string() + "; uwsgi_temp_path " + home.string() + "; scgi_temp_path " +
                home.string() + "; server { listen 127.0.0.1:" + std::to_string(port) +
                " ssl; ssl_certificate " + (home / "own.pem").string() + "; ssl_certificate_key " +
                (home / "own-key.pem").string() + "; location / { return 200 \"" +
                std::string(100, 'v') + "\"; } } }");
  auto running = child::program({program, "-p", home.string(), "-c", settings});
  while (!is_listened_on(port))
    usleep(10'000);
  return running;
}

void compare_new_connections(const std::filesystem::path& home, int https, SSL_CTX* tls,
                             double seconds) {
  const int port = free_port();
  const auto nginx = start_nginx(home, port);
  std::vector<double> ours;
  std::vector<double> ratios;
  for (int round = 0; round < rounds; ++round) {
    ours.push_back(new_connections_a_second(https, tls, seconds));
    if (nginx)
      ratios.push_back(ours.back() / new_connections_a_second(port, tls, seconds));
  }
  std::printf("a new HTTPS connection for each request: %.0f /s", median(ours));
  if (nginx)
    std::printf(", %.0f %% of nginx's\n", 100 * median(ratios));
  else
    std::printf("; no baseline: nginx is not installed (set NGINX_PROGRAM)\n");
}

void compare_https(const std::string& binary, const std::filesystem::path& home, double seconds) {
  const agent_ports ports;
  const int https = free_port();
  const child agent = start_one_server(
      binary, home / "one", ports,
      {"-https-port", std::to_string(https), "-hcl", certificate_settings(home) + "} }"});
  while (ask_once(ports.http, put(0)) != 200)
    usleep(10'000);
  run_load({ports.http, connections, 1}, put);
  SSL_CTX* tls = SSL_CTX_new(TLS_client_method());
  SSL_CTX_set_read_ahead(tls, 1);  // as Go's and curl's do: an answer in one call
  std::vector<double> kept;
  for (int round = 0; round < rounds; ++round) {
    const auto plain = measure({&agent}, {ports.http, connections, seconds}, get);
    const auto sealed = measure({&agent}, {https, connections, seconds, tls}, get);
    print("KV GET over HTTP", plain);
    print("KV GET over HTTPS", sealed);
    kept.push_back(sealed.load.rate() / plain.load.rate());
  }
  std::printf("HTTPS, ratio to HTTP: %.0f %%\n", 100 * median(kept));
  compare_new_connections(home, https, tls, seconds);
  SSL_CTX_free(tls);
}

void compare_links(const std::string& binary, const std::filesystem::path& home, double seconds) {
  const std::string sealed = certificate_settings(home) +
                             "verify_incoming = true, verify_outgoing = true, "
                             "verify_server_hostname = true } }";
  std::vector<double> ratios;
  for (int round = 0; round < 3; ++round) {
    std::array<double, 2> rates{};
    for (const std::size_t which : {0, 1}) {
      datacenter three(binary, home / ("three" + std::to_string(2 * round + which)),
                       which == 0 ? "" : sealed);
      three.start_all();
      const auto leader = three.leader();
      run_load({three.port(leader), connections, 1}, put);
      const auto written =
          measure(three.processes(), {three.port(leader), connections, seconds}, put);
      print(which == 0 ? "KV PUT, three servers, plain RPC" : "KV PUT, three servers, mTLS RPC",
            written);
      rates[which] = written.load.rate();
    }
    ratios.push_back(rates[1] / rates[0]);
  }
  std::printf("mTLS RPC, ratio to plain: %.0f %%\n", 100 * median(ratios));
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(
      argc, argv, "Pn",
      "sealed AGENT [SECONDS]\n\n"
      "The cost of TLS for HTTP requests, new connections and replication.\n"
      "SECONDS: of each load (default: 3).");
  using namespace troupe::bench;
  const double seconds = argc > 2 ? std::atof(argv[2]) : 3;
  const scratch_directory scratch;
  const auto home = std::filesystem::absolute(scratch.path());
  compare_https(argv[1], home, seconds);
  compare_links(argv[1], home, seconds);
}
