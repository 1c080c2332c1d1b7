#include "actors/agent/remote_exec/job_report.hpp"

#include <algorithm>

#include "messages/agent/remote_exec.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::actors::remote_exec {

namespace keys = messages::remote_exec;

namespace {

constexpr std::string_view left_out = "\n(output truncated: size limit reached)\n";

}  // namespace

job_report::job_report(std::chrono::nanoseconds silence, time_point now)
    : silence_(std::clamp<std::chrono::nanoseconds>(silence, silence_min, silence_max)),
      output_since_(now),
      told_at_(now) {}

void job_report::add_output(std::string_view text, time_point now) {
  if (text.empty() || output_bytes_ > output_bytes_max)
    return;
  if (output_.empty())
    output_since_ = now;
  output_ += text.substr(0, output_bytes_max - output_bytes_);
  output_bytes_ += text.size();
  if (output_bytes_ > output_bytes_max) {
    messages::limit_reached<"exec_output_bytes_max">();
    output_ += left_out;
  }
}

std::optional<job_report::entry> job_report::next(time_point now) {
  if (told_exit_)
    return std::nullopt;
  if (!told_ack_) {
    told_ack_ = true;
    told_at_ = now;
    return entry{std::string(keys::ack_name), {}};
  }
  if (has_piece(now)) {
    told_at_ = now;
    output_since_ = now;  // of what is left: the rest of its line is on its way
    return take_piece();
  }
  if (exit_code_) {
    told_exit_ = true;
    return entry{std::string(keys::exit_name), std::to_string(*exit_code_)};
  }
  if (now < told_at_ + silence_)
    return std::nullopt;
  told_at_ = now;
  return entry{keys::output_key(pieces_++), {}};
}

time_point job_report::due() const {
  return output_.empty() ? told_at_ + silence_ : output_since_ + gather_time;
}

bool job_report::has_piece(time_point now) const {
  return output_.size() >= piece_bytes_max ||
         (!output_.empty() && (exit_code_ || now >= output_since_ + gather_time));
}

// Whole lines, where they fit.
job_report::entry job_report::take_piece() {
  auto size = std::min(output_.size(), piece_bytes_max);
  if (size == piece_bytes_max) {
    if (const auto line_end = output_.rfind('\n', size - 1); line_end != std::string::npos)
      size = line_end + 1;
  }
  entry piece{keys::output_key(pieces_++), output_.substr(0, size)};
  output_.erase(0, size);
  return piece;
}

}  // namespace troupe::actors::remote_exec
