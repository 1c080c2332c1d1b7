#include "bench/support/kept_connection.hpp"

#include <array>
#include <cstdlib>

#include <unistd.h>

#include "bench/support/load_client.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

bool is_whole(const std::string& answer) {
  const auto end = answer.find("\r\n\r\n");
  if (end == std::string::npos)
    return false;
  const auto length = std::string_view(answer).substr(0, end).find("Content-Length: ");
  if (length == std::string::npos)
    return answer.ends_with("\r\n0\r\n\r\n");
  return answer.size() >= end + 4 + std::strtoul(answer.c_str() + length + 16, nullptr, 10);
}

}  // namespace

kept_connection::kept_connection(int port) : descriptor_(connect_to(port)) {}

kept_connection::~kept_connection() {
  close(descriptor_);
}

void kept_connection::send(const std::string& request) const {
  if (::write(descriptor_, request.data(), request.size()) != static_cast<ssize_t>(request.size()))
    give_up("failed to send a request to the agent");
}

std::string kept_connection::receive() const {
  std::string answer;
  std::array<char, 65'536> buffer;
  while (!is_whole(answer)) {
    const auto count = ::read(descriptor_, buffer.data(), buffer.size());
    if (count <= 0)
      give_up("the agent closed a connection");
    answer.append(buffer.data(), static_cast<std::size_t>(count));
  }
  if (!answer.starts_with("HTTP/1.1 200"))
    give_up(answer);
  return answer;
}

}  // namespace troupe::bench
