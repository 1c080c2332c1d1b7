#include "deploy/agent/config/address_program.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include "actors/gossip_member/endpoint.hpp"
#include "actors/gossip_member/gossip_member_join.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/child_process.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

constexpr std::chrono::seconds time_max{30};
constexpr std::size_t output_bytes_max = 65'536;
constexpr std::size_t error_bytes_max = 1'024;

// What there is now, without waiting. False at its end.
bool take_output(int from, std::string& into, std::size_t bytes_max) {
  std::array<char, 4096> piece;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  const auto bytes = ::read(from, piece.data(), piece.size());
  if (bytes <= 0)
    return bytes < 0 && (errno == EAGAIN || errno == EINTR);
  into.append(piece.data(), std::min(static_cast<std::size_t>(bytes), bytes_max - into.size()));
  return true;
}

struct outcome {
  std::string output;
  std::string errors;
  int code = -1;
  bool was_ended = false;
};

outcome wait_for(const actors::child_process& child, const cancel_check& is_canceled) {
  outcome made;
  const auto deadline = actors::steady_now() + time_max;
  std::array<pollfd, 3> any{{{child.exit_descriptor, POLLIN, 0},
                             {child.output_descriptor, POLLIN, 0},
                             {child.error_descriptor, POLLIN, 0}}};
  auto& [exit, output, errors] = any;
  for (const int each : {output.fd, errors.fd})
    ::fcntl(each, F_SETFL, O_NONBLOCK);
  while (exit.revents == 0) {
    if (actors::steady_now() >= deadline || is_canceled()) {
      made.was_ended = true;
      actors::kill_group(child.pid);
      break;
    }
    ::poll(any.data(), any.size(), static_cast<int>(cancel_check_interval.count()));
    // poll() passes over negative descriptors: those of outputs that have ended.
    if (output.revents != 0 && !take_output(output.fd, made.output, output_bytes_max))
      output = {-1, POLLIN, 0};
    if (errors.revents != 0 && !take_output(errors.fd, made.errors, error_bytes_max))
      errors = {-1, POLLIN, 0};
  }
  made.code = actors::take_exit_code(child.pid);
  // What it wrote last. Others that it started may go on writing: no more than counts is read.
  for (auto before = std::string::npos; before != made.output.size();) {
    before = made.output.size();
    take_output(child.output_descriptor, made.output, output_bytes_max);
  }
  take_output(child.error_descriptor, made.errors, error_bytes_max);
  for (const int each : {child.exit_descriptor, child.output_descriptor, child.error_descriptor})
    ::close(each);
  return made;
}

}  // namespace

bool is_ip_endpoint(const std::string& word) {
  constexpr std::uint16_t any_port = 1;
  const auto place = actors::gossip::parse_join_address(word, any_port);
  return place && actors::gossip::ip_address::parse(place->host).has_value();
}

result<std::string> program_output(const std::vector<std::string>& arguments,
                                   std::vector<std::string> variables,
                                   const cancel_check& is_canceled) {
  actors::child_input input;
  input.variables = std::move(variables);
  const auto child = actors::start_child(arguments, input, actors::child_output::errors_apart);
  if (!child)
    return child.error();
  const auto ended = wait_for(*child, is_canceled);
  if (ended.was_ended)
    return failure{errc::timed_out, "the program was terminated before it finished"};
  if (ended.code != 0)
    return failure{errc::failed, fmt::format("exit code {}: {}", ended.code,
                                             fmt::join(words_of(ended.errors), " "))};
  return ended.output;
}

result<std::vector<std::string>> program_addresses(const std::string& command,
                                                   const cancel_check& is_canceled) {
  const auto output = program_output(words_of(command), {}, is_canceled);
  if (!output)
    return output.error();
  auto addresses = words_of(*output);
  for (auto& each : addresses) {
    // The interface that a link-local address is of.
    if (const auto zone = each.find('%'); zone != std::string::npos && each.front() != '[')
      each.erase(zone);
    if (!is_ip_endpoint(each))
      return failure{errc::failed, messages::go_quote(each) + " is not an IP address"};
  }
  return addresses;
}

}  // namespace troupe::agent
