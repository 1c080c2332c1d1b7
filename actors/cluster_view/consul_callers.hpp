// What a server has recently seen of Consul's agents, by IP address. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <mutex>
#include <set>
#include <string>

namespace troupe::messages {
class AgentProblemReport;  // NOLINT(readability-identifier-naming)
}

namespace troupe::actors {

// Among the unserved methods, for a subscription over gRPC.
inline constexpr const char* consul_streaming = "streaming";

class consul_callers {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t addresses_max = 10'000;  // beyond those that are connected
  static constexpr std::size_t methods_max = 8;
  static constexpr std::size_t report_bytes_max = std::size_t{100} << 10;
  static constexpr std::chrono::minutes method_lifetime{5};
  // An agent tries one server at a time, and needs minutes for all.
  static constexpr std::chrono::minutes rejection_lifetime{10};

  void connect(const std::string& address);
  // For one open connection. An empty name is none.
  void rename(const std::string& address, const std::string& before, const std::string& node);
  void disconnect(const std::string& address, const std::string& node = {});
  void reject(const std::string& address, const std::string& why, time_point now);
  void forget_rejections();
  void note_unserved(const std::string& address, const std::string& method, time_point now);

  // Also forgets what has expired.
  void add_to(messages::AgentProblemReport& report, time_point now);

 private:
  struct history {
    std::size_t connections = 0;
    std::multiset<std::string> nodes;
    std::string rejection;
    time_point rejected_at;
    std::map<std::string, time_point> unserved;

    bool has_problem() const { return !rejection.empty() || !unserved.empty(); }
  };

  // Null: the table is full.
  history* find_or_add(const std::string& address);
  void expire(time_point now);

  std::mutex mutex_;
  std::map<std::string, history> by_address_;
};

}  // namespace troupe::actors
