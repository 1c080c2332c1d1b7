// The built-in L4 proxy of one service instance, or a mesh gateway. `troupe connect proxy` runs
// one; an agent may host many on one thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace boost::asio {
class io_context;
}
namespace troupe::messages {
// NOLINTBEGIN(readability-identifier-naming): Protobuf's names
class ConnectionsObserved;
class ProxyConfig;
class TrafficReport;
// NOLINTEND(readability-identifier-naming)
}  // namespace troupe::messages

namespace troupe::actors::mesh_proxy {

// To be called once, on the sidecar's thread. It is safe to call after the sidecar is destroyed.
using report_done = std::function<void(bool succeeded)>;

struct sidecar_options {
  std::string name;  // the proxy's service ID, for logs and the metric label `proxy`
  // Sends what audit mode has observed. One report is in flight at a time.
  std::function<void(messages::ConnectionsObserved, report_done)> report = {};
  // Likewise for the traffic of each interval.
  std::function<void(messages::TrafficReport, report_done)> report_traffic = {};
  // Run by an agent: it opens no file and no Unix socket that a registration names, and
  // writes its access log to the agent's log.
  bool is_hosted = false;
  // The network namespace is its application's alone, so redirected connections get its identity.
  bool is_transparent = false;
  std::string access_log = {};  // "stdout", "stderr" or a path; overrides Proxy.AccessLogs
  // Asked before each attempt to bind, with a key of listeners(). Returns the socket on which this
  // sidecar's predecessor listened there, which the sidecar then owns; or -1.
  std::function<int(const std::string& address)> inherit = {};
};

// Construct, call and destroy it on the one thread that runs the io_context (or while none does),
// and destroy it before the io_context. No member blocks or throws on a bad configuration.
class sidecar {
 public:
  sidecar(boost::asio::io_context& context, sidecar_options options);
  ~sidecar();  // closes the listeners and resets the open connections
  sidecar(const sidecar&) = delete;
  sidecar& operator=(const sidecar&) = delete;

  // Nothing listens before the first call. Open connections stay, unless an intention now denies
  // them or their export or peering has ended. What is unknown stays as it was.
  void apply(messages::ProxyConfig config);
  const messages::ProxyConfig& config() const;  // as applied and patched

  // For a response that has a patch. False: it does not fit, and apply() must follow.
  [[nodiscard]] bool patch(const messages::ProxyConfig& response);

  // Closes the listeners until the next apply(), so that health checks fail. Open connections are
  // reset unless that comes within 20 s.
  void suspend(const std::string& reason);

  // The configuration cannot be refreshed, until the next apply(). Only changes metrics.
  void mark_outdated(std::chrono::nanoseconds age = {});

  // Closes the listeners before it returns, for good. Posts `done` once the last connection has
  // ended, or has been reset after the timeout; `done` may destroy the sidecar. A second
  // call can only shorten the timeout.
  void drain(std::chrono::milliseconds timeout, std::function<void()> done);

  // As drain(), but an application that is stopping too can call its upstreams until no connection
  // has been open for a second.
  void shut_down(std::chrono::milliseconds timeout, std::function<void()> done);

  // The descriptors of its TCP listeners, by configured address. They remain the sidecar's, and
  // are valid until the next call of another member.
  std::map<std::string, int> listeners() const;

  // For when a successor has the listeners: as drain(), but leaves it their backlog and sets no
  // deadline. apply() and suspend() still end open connections, and drain() may follow.
  void stop_accepting(std::function<void()> done);

  // Why it does not accept connections on all its listeners; empty if it does.
  std::string problem() const;

 private:
  class impl;
  std::shared_ptr<impl> impl_;
};

}  // namespace troupe::actors::mesh_proxy
