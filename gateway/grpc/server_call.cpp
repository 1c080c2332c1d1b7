#include "gateway/grpc/server_call.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "actors/runtime/isolation.hpp"
#include "actors/runtime/outside.hpp"
#include "gateway/grpc/limits.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::grpc {

namespace {

// A call that has queued this much is not writable.
constexpr std::size_t blocking_bytes = 64 << 10;
// As SETTINGS_MAX_HEADER_LIST_SIZE counts.
constexpr std::size_t header_overhead_bytes = 32;

template <class Step>
void isolate_call(server_call& rpc, Step step) {
  if (!actors::completes(actors::fault_area::grpc, "a call", step))
    rpc.finish({status_code::internal, actors::internal_error().detail});
}

}  // namespace

server_call::server_call(call_owner& owner, std::size_t& pending_bytes, time_point now)
    : owner_(owner),
      pending_bytes_(pending_bytes),
      started_(now),
      deadline_(now + limits::grpc_call_timeout) {}

server_call::~server_call() {
  // The handler's destructor may still call send() or finish().
  if (!outcome_)
    outcome_ = status{status_code::cancelled, {}};
  handler_.reset();
  release_reserved();
}

std::string_view server_call::metadata(std::string_view name) const {
  for (const auto& [key, value] : headers_) {
    if (key == name)
      return value;
  }
  return {};
}

void server_call::send(std::string message) {
  if (outcome_)
    return;
  if (unsent_bytes_ > limits::grpc_unsent_bytes_max) {
    messages::limit_reached<"grpc_unsent_bytes_max">();
    drop_unstarted_messages();
    return finish({status_code::resource_exhausted, "the client does not read its responses"});
  }
  message.insert(0, message_prefix(message.size()));
  unsent_bytes_ += message.size();
  unsent_.push_back(std::move(message));
  was_blocked_ = was_blocked_ || !is_writable();
  owner_.flush_soon();
}

bool server_call::is_writable() const {
  return unsent_bytes_ < blocking_bytes;
}

void server_call::finish(status how) {
  if (outcome_)
    return;
  outcome_ = std::move(how);
  deadline_ = actors::steady_now() + limits::grpc_call_timeout;
  owner_.flush_soon();
}

void server_call::keep_open() {
  if (outcome_)
    return;
  is_kept_open_ = true;
  deadline_ = client_deadline_;
  release_reserved();
}

void server_call::on_header(std::string_view name, std::string_view value) {
  if (outcome_ || has_all_headers_)
    return;
  const auto bytes = name.size() + value.size() + header_overhead_bytes;
  header_bytes_ += bytes;
  if (header_bytes_ > limits::grpc_header_bytes_max) {
    messages::limit_reached<"grpc_header_bytes_max">();
    return finish(
        {status_code::resource_exhausted,
         fmt::format("request headers are larger than {} bytes", limits::grpc_header_bytes_max)});
  }
  if (reserve(bytes))
    headers_.emplace_back(name, value);
}

void server_call::on_headers_end(const method_table& methods) {
  if (std::exchange(has_all_headers_, true) || outcome_)
    return;
  if (auto refusal = check_request())
    return finish(*std::move(refusal));
  const auto path = metadata(":path");
  const auto found = methods.find(path);
  if (found == methods.end())
    return finish({status_code::unimplemented, fmt::format("unknown method {}", path)});
  isolate_call(*this, [&] { handler_ = found->second(*this); });
  if (!handler_)
    finish({status_code::internal, "the method did not start"});
}

std::optional<status> server_call::check_request() {
  if (const auto type = metadata("content-type"); !is_grpc_content_type(type)) {
    http_status_ = "415";
    return status{status_code::invalid_argument,
                  fmt::format("invalid gRPC request content-type \"{}\"", type)};
  }
  if (metadata(":method") != "POST") {
    http_status_ = "405";
    return status{status_code::internal, "a gRPC request must use the method POST"};
  }
  if (const auto encoding = metadata("grpc-encoding"); !encoding.empty() && encoding != "identity")
    return status{status_code::unimplemented,
                  fmt::format("grpc-encoding \"{}\" is not supported", encoding)};
  if (const auto text = metadata("grpc-timeout"); !text.empty()) {
    const auto timeout = parse_timeout(text);
    if (!timeout)
      return status{status_code::internal, fmt::format("malformed grpc-timeout \"{}\"", text)};
    client_deadline_ = started_ + *timeout;
    deadline_ = std::min(deadline_, client_deadline_);
  }
  return std::nullopt;
}

void server_call::on_data(std::string_view data) {
  if (outcome_ || !handler_ || !reserve(data.size()))
    return;
  while (!data.empty() && !outcome_) {
    auto step = reader_.read(data);
    if (step.refusal)
      finish(*std::move(step.refusal));
    else if (step.message)
      isolate_call(*this, [&] { handler_->on_message(*step.message); });
  }
}

void server_call::on_half_close() {
  if (outcome_ || !handler_)
    return;
  if (reader_.is_inside_message())
    return finish({status_code::internal, "the request ends inside a message"});
  isolate_call(*this, [&] { handler_->on_half_close(); });
}

void server_call::take_unsent(std::size_t bytes, std::string& to) {
  unsent_bytes_ -= bytes;
  while (bytes > 0) {
    const auto part = std::string_view(unsent_.front()).substr(first_sent_bytes_, bytes);
    to.append(part);
    bytes -= part.size();
    first_sent_bytes_ += part.size();
    if (first_sent_bytes_ == unsent_.front().size()) {
      unsent_.pop_front();
      first_sent_bytes_ = 0;
    }
  }
}

void server_call::notify_handler() {
  if (outcome_) {
    handler_.reset();
  } else if (was_blocked_ && is_writable() && handler_) {
    was_blocked_ = false;
    isolate_call(*this, [&] { handler_->on_writable(); });
  }
}

void server_call::expire() {
  drop_unstarted_messages();
  if (deadline_ == client_deadline_)
    return finish({status_code::deadline_exceeded, "deadline exceeded"});
  messages::limit_reached<"grpc_call_timeout">();
  finish({status_code::deadline_exceeded,
          fmt::format("the call was neither completed nor authorized within {} s",
                      limits::grpc_call_timeout.count())});
}

bool server_call::reserve(std::size_t bytes) {
  if (is_kept_open_)
    return true;
  if (pending_bytes_ + bytes > limits::grpc_pending_bytes_max) {
    messages::limit_reached<"grpc_pending_bytes_max">();
    finish({status_code::resource_exhausted, "too many gRPC requests are pending; try again"});
    return false;
  }
  pending_bytes_ += bytes;
  reserved_bytes_ += bytes;
  return true;
}

void server_call::release_reserved() {
  pending_bytes_ -= std::exchange(reserved_bytes_, 0);
}

// The message that is partly sent has to be completed, or the client could not read the status.
void server_call::drop_unstarted_messages() {
  unsent_.resize(first_sent_bytes_ > 0 ? 1 : 0);
  unsent_bytes_ = unsent_.empty() ? 0 : unsent_.front().size() - first_sent_bytes_;
}

}  // namespace troupe::gateway::grpc
