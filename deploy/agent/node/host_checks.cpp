#include "deploy/agent/node/host_checks.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include "deploy/agent/config/agent_listeners.hpp"
#include "gateway/http/server/socket_file.hpp"
#include "messages/network/socket_table.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::agent {

namespace {

using messages::result;

// A missing path would be created in its nearest ancestor.
result<void> check_writable_path(std::string_view setting, const std::string& path) {
  if (path.empty())
    return {};
  std::error_code ignored;
  auto nearest = std::filesystem::absolute(path, ignored);
  while (::faccessat(AT_FDCWD, nearest.c_str(), W_OK, AT_EACCESS) != 0) {
    if (errno != ENOENT || !nearest.has_relative_path())
      return messages::failure{messages::errc::io, fmt::format("{}: cannot write {}: {}", setting,
                                                               path, std::strerror(errno))};
    nearest = nearest.parent_path();
  }
  return {};
}

// On a temporary file beside the socket, which the running agent may be using.
result<void> try_socket_file(const std::string& path, const gateway::socket_file_rights& rights) {
  auto name = path + ".XXXXXX";
  const storage::owned_descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (file.value() < 0)
    return messages::failure{messages::errc::io, std::strerror(errno)};
  auto given = gateway::give_rights(name, rights);
  ::unlink(name.c_str());
  return given;
}

std::vector<messages::socket_entry> listeners_on_port(std::uint32_t port) {
  std::vector<messages::socket_entry> found;
  for (const char* path : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::ifstream table(path);
    std::ranges::copy_if(
        messages::parse_socket_table(table), std::back_inserter(found),
        [&](const auto& each) { return each.is_listening && each.local.port == port; });
  }
  return found;
}

// For an address in use. This user's listeners are taken for those of the agent to be replaced.
result<void> check_port_owner(const planned_listener& listener) {
  const auto wanted = messages::parse_ip_network(listener.address);
  auto others = listeners_on_port(static_cast<std::uint32_t>(listener.port));
  const auto own = std::erase_if(others, [](const auto& each) { return each.user == ::geteuid(); });
  for (const auto& other : others) {
    const auto& ip = other.local.ip;
    const bool overlaps =
        wanted && ip.family == wanted->family &&
        (ip.address == wanted->address || ip.address == 0 || wanted->address == 0);
    if (overlaps || own == 0)
      return messages::failure{
          messages::errc::io,
          fmt::format("a process of another user (UID {}) listens on port {}. If that is the old "
                      "agent, a restart frees the port",
                      other.user, listener.port)};
  }
  return {};
}

result<void> try_bind(const planned_listener& listener) {
  using boost::asio::ip::tcp;
  boost::system::error_code error;
  const tcp::endpoint endpoint(boost::asio::ip::make_address(listener.address, error),
                               static_cast<std::uint16_t>(listener.port));
  if (error)
    return {};
  boost::asio::io_context io;
  tcp::socket socket(io);
  // The options of the real listeners, or the bind would conflict where theirs does not.
  const bool is_ipv6_only = listener.is_ipv6() && listener.name.starts_with("dns");
  if (!socket.open(endpoint.protocol(), error) &&
      !socket.set_option(tcp::socket::reuse_address(true), error) &&
      (!is_ipv6_only || !socket.set_option(boost::asio::ip::v6_only(true), error)) &&
      !socket.bind(endpoint, error))
    return {};
  if (error == boost::asio::error::address_in_use)
    return check_port_owner(listener);
  return messages::failure{messages::errc::io, error.message()};
}

result<void> check_listener_access(const planned_listener& listener, const agent_config& config) {
  // The agent starts without a gRPC listener that fails.
  if (!listener.is_open || listener.name.starts_with("grpc"))
    return {};
  const auto& [user, group, mode] = config.unix_sockets;
  const auto tried = listener.is_unix() ? try_socket_file(listener.unix_path(), {user, group, mode})
                                        : try_bind(listener);
  if (tried)
    return {};
  return messages::failure{messages::errc::io,
                           fmt::format("ports.{}: cannot listen on {}: {}", listener.name,
                                       listener.address, tried.error().detail)};
}

}  // namespace

result<void> check_host_access(const agent_config& config) {
  std::vector checks{check_writable_path("data_dir", config.data_dir),
                     check_writable_path("log_file", config.log_file),
                     check_writable_path("pid_file", config.pid_file)};
  for (const auto& [name, sink] : config.audit_sinks)
    checks.push_back(check_writable_path("audit.sink", sink.path));
  for (const auto& listener : planned_listeners(config))
    checks.push_back(check_listener_access(listener, config));
  for (const auto& check : checks) {
    if (!check)
      return check;
  }
  return {};
}

}  // namespace troupe::agent
