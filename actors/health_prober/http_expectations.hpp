// What an HTTP check requires of a response: ExpectedStatus and ExpectedBodyPattern. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "actors/health_prober/check_result.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/filter/go_regexp.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class http_expectations {
 public:
  // Matching runs on an I/O thread, and its worst case is the product of the first two.
  static constexpr std::size_t body_bytes_max = std::size_t{64} << 10;
  static constexpr int pattern_instructions_max = 1000;
  static constexpr std::size_t text_bytes_max = 1024;  // of each field, which the output repeats

  struct verdict {
    check_status status = check_status::critical;
    std::string reason;  // the expectation that failed; empty if the default rule decided
  };

  // Fails with errc::bad_request, and names the field.
  static messages::result<http_expectations> parse(const messages::CheckDefinition& definition);

  bool lists_status(int code) const;
  bool needs_body() const { return pattern_ != nullptr; }

  // `body` is the start of the body, up to body_bytes_max; `body_error` says why less arrived.
  verdict evaluate(int code, std::string_view body, std::string_view body_error) const;

 private:
  struct status_range {
    int first = 0;
    int last = 0;
  };

  messages::result<void> parse_status(const std::string& text);
  messages::result<void> parse_pattern(const std::string& text);

  std::string status_text_;
  std::vector<status_range> ranges_;
  std::string pattern_text_;
  std::shared_ptr<const re2::RE2> pattern_;
};

}  // namespace troupe::actors
