#include "gateway/cli/conversation.hpp"

#include <charconv>
#include <utility>

#include <poll.h>

#include "actors/net/http_client/transfer.hpp"
#include "messages/legacy_errors.hpp"
#include "messages/limits.hpp"

namespace troupe::gateway::cli {

namespace {

namespace http_client = actors::http_client;
using messages::errc;
using messages::failure;
using messages::result;

result<http_client::response> run_transfer(http_client::transfer& running, attention& minding) {
  for (;;) {
    const auto end = wait_for(running.descriptor(), POLLIN, minding);
    if (end != end_of_wait::ready)
      return failure{errc::io,
                     running.interruption_text(end == end_of_wait::called ? "operation was canceled"
                                                                          : "i/o timeout")};
    if (auto outcome = running.advance())
      return *std::move(outcome);
  }
}

bool is_web_page(const http_client::response& head) {
  return head.header("content-type").starts_with("text/html");
}

// Only `attention` limits the time of a command's request, and no proxy is used.
http_request direct_and_unlimited(http_request what) {
  what.timeout = what.connect_timeout = what.stall_timeout = {};
  what.may_use_proxy = false;
  return what;
}

}  // namespace

result<http_answer> converse(const agent_place& with, const http_request& what,
                             const long_bodies& bodies) {
  constexpr auto body_bytes_max = messages::limits::request_body_bytes_max;
  http_answer answer;
  const auto on_body = [&](const http_client::response& head, std::string_view piece) {
    if (bodies.show && head.status == 200 && !is_web_page(head))
      bodies.show(piece);
    else
      answer.body += piece;
    return answer.body.size() <= body_bytes_max;
  };
  auto sent = direct_and_unlimited(what);
  sent.body_file = bodies.sent;
  const auto started = http_client::transfer::start(
      std::move(sent), {.tls = with.tls,
                        .server_name = with.server_name,
                        .unix_socket = with.unix_path,
                        .imitates_go = true,
                        .on_body = on_body,
                        .accepts_partial_body = bodies.show && bodies.may_break_off});
  attention nothing;
  const auto head = started
                        ? run_transfer(**started, with.minding != nullptr ? *with.minding : nothing)
                        : started.error();
  if (!head)
    return failure{errc::io, head.error().detail};
  if (!bodies.show && answer.body.size() > body_bytes_max)
    return failure{errc::io, "body limit exceeded"};
  answer.status = head->status;
  answer.is_html = is_web_page(*head);
  answer.location = head->header("location");
  answer.restart_required = head->header("x-troupe-restart-required");
  answer.unreachable = head->header("x-troupe-unreachable");
  answer.denied = head->header("x-troupe-denied");
  answer.new_warnings = head->header("x-troupe-new-warnings");
  if (answer.status >= 400)
    answer.reason = messages::response_reason(head->header("x-troupe-error-reason"), answer.status,
                                              answer.body);
  answer.is_filtered = head->header("x-consul-results-filtered-by-acls") == "true";
  const auto index = head->header("x-consul-index");
  std::from_chars(index.data(), index.data() + index.size(), answer.index);
  return answer;
}

}  // namespace troupe::gateway::cli
