// What one watch does next. Pure: targets and answers in, calls of the handler out.
//
//   ask target() -> on_answer() -> [call the handler, wait until it is done] -> [pause] -> ask ...
//
// Changes that come while the handler runs are one change to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "actors/agent/watches/watch_plan.hpp"
#include "messages/result.hpp"

namespace troupe::actors::watches {

// Of the HTTP API.
struct watch_answer {
  unsigned status = 0;  // 0: there was none, and the body says why
  std::uint64_t index = 0;
  std::string body;
};

// What the handler is told.
struct watch_news {
  std::uint64_t index = 0;
  std::string json;
};

struct watch_step {
  std::optional<watch_news> news;
  std::chrono::seconds pause{0};             // before it asks again
  std::string complaint;                     // for the log
  std::optional<messages::failure> failure;  // of the request
};

class watch_core {
 public:
  explicit watch_core(const watch_plan& plan)
      : type_(plan.type), target_(plan.target), spans_datacenters_(plan.spans_datacenters) {}

  // What to ask now.
  std::string target() const;
  watch_step on_answer(watch_answer answer);

 private:
  std::string shown(const std::string& body);
  std::string new_events(const std::string& body);

  std::string type_;
  std::string target_;
  bool spans_datacenters_;
  std::uint64_t index_ = 0;  // 0: it asks what is there now
  std::string hash_;         // in place of an index, of what only the agent has
  int failures_ = 0;
  std::optional<std::string> last_body_;
  std::string last_event_;  // its id
};

}  // namespace troupe::actors::watches
