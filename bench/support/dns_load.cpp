#include "bench/support/dns_load.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <initializer_list>
#include <sstream>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int header_bytes = 12;
constexpr int no_such_name = 3;

// RFC 1035 section 4.1, RFC 6891 section 6.1.
std::string packet_of(const dns_question& question) {
  constexpr int opt = 41;
  std::string packet;
  const auto add = [&](std::initializer_list<int> numbers) {
    for (const int number : numbers)
      packet += {static_cast<char>(number >> 8), static_cast<char>(number)};
  };
  add({1, 0, 1, 0, 0, question.edns_bytes != 0 ? 1 : 0});
  std::istringstream labels(question.name);
  for (std::string label; std::getline(labels, label, '.');)
    packet.append(1, static_cast<char>(label.size())).append(label);
  packet += '\0';
  add({question.type, 1});
  if (question.edns_bytes != 0) {
    packet += '\0';
    add({opt, question.edns_bytes, 0, 0, 0});
  }
  return packet;
}

int udp_socket_to(int port) {
  const int descriptor = socket(AF_INET, SOCK_DGRAM, 0);
  const auto address = loopback(port);
  const timeval patience{.tv_sec = 10, .tv_usec = 0};
  setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    give_up("failed to open a DNS socket");
  return descriptor;
}

}  // namespace

load_report run_dns_load(int port, const dns_question& question, double seconds) {
  using clock = std::chrono::steady_clock;
  const auto packet = packet_of(question);
  const int descriptor = udp_socket_to(port);
  std::array<unsigned char, 4096> answer{};
  load_report report;
  for (const auto began = clock::now(); report.seconds < seconds; ++report.answers) {
    const auto asked = clock::now();
    if (send(descriptor, packet.data(), packet.size(), 0) < 0 ||
        recv(descriptor, answer.data(), answer.size(), 0) < header_bytes)
      give_up("no response for " + question.name);
    report.latencies_us.push_back(static_cast<std::uint32_t>(ms_since(asked) * 1000));
    const bool has_records = answer[6] != 0 || answer[7] != 0;
    if (question.exists ? !has_records : (answer[3] & 0x0f) != no_such_name)
      give_up("unexpected response for " + question.name);
    report.seconds = ms_since(began) / 1000;
  }
  close(descriptor);
  std::sort(report.latencies_us.begin(), report.latencies_us.end());
  return report;
}

std::optional<bool> has_dns_records(int port, const std::string& name) {
  const auto packet = packet_of({.name = name});
  const int descriptor = udp_socket_to(port);
  std::array<unsigned char, 512> answer{};
  const bool has_response = send(descriptor, packet.data(), packet.size(), 0) > 0 &&
                            recv(descriptor, answer.data(), answer.size(), 0) >= header_bytes;
  close(descriptor);
  const int code = answer[3] & 0x0f;
  if (!has_response || (code != 0 && code != no_such_name))
    return std::nullopt;
  return answer[6] != 0 || answer[7] != 0;
}

}  // namespace troupe::bench
