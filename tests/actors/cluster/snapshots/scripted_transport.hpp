// A transport without sockets: it returns prepared outcomes and records what it was given.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/net/http_client/transport.hpp"

namespace troupe::actors::snapshots {

class scripted_transport final : public http_client::transport {
 public:
  void reply(int status, std::string body = {}, http_client::header_map headers = {}) {
    outcomes.emplace_back(http_client::response{status, std::move(body), std::move(headers)});
  }
  void fail(messages::errc code) { outcomes.emplace_back(messages::failure{code, "broken"}); }

  messages::result<http_client::response> send(const http_client::request& request) const override {
    sent.push_back(request);
    if (outcomes.empty())
      return messages::failure{messages::errc::failed, "the script has ended"};
    auto next = std::move(outcomes.front());
    outcomes.pop_front();
    return next;
  }
  bool pause(std::chrono::milliseconds time) const override {
    pauses_ms.push_back(time.count());
    return !is_canceled;
  }

  std::vector<std::string> request_lines() const {
    std::vector<std::string> lines;
    lines.reserve(sent.size());
    for (const auto& each : sent)
      lines.push_back(each.method + " " + each.url);
    return lines;
  }

  bool is_canceled = false;
  mutable std::deque<messages::result<http_client::response>> outcomes;
  mutable std::vector<http_client::request> sent;
  mutable std::vector<std::int64_t> pauses_ms;
};

using variables = std::map<std::string, std::string>;

inline environment_lookup environment_of(variables all) {
  return [all = std::move(all)](const char* name) {
    const auto found = all.find(name);
    return found == all.end() ? std::string() : found->second;
  };
}

}  // namespace troupe::actors::snapshots
