#include "gateway/http/streams/event_framing.hpp"

#include "messages/text/base64.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway {

void add_event(std::string& out, std::string_view type, std::uint64_t id, std::string_view data) {
  std::string encoded;
  if (data.find('\r') != std::string_view::npos || !messages::is_utf8(data)) {
    messages::append_base64(encoded, data);
    type = "base64";
    data = encoded;
  }
  if (!type.empty())
    out.append("event: ").append(type).append("\n");
  out.append("id: ").append(std::to_string(id)).append("\n");
  for (auto end = data.find('\n'); end != std::string_view::npos; end = data.find('\n')) {
    out.append("data: ").append(data.substr(0, end + 1));
    data.remove_prefix(end + 1);
  }
  constexpr std::size_t frame_bytes = 16;
  if (data.size() > out.capacity())  // or the last two bytes would double a large buffer
    out.reserve(out.size() + data.size() + frame_bytes);
  out.append("data: ").append(data).append("\n\n");
}

std::string comment_event(std::string_view text) {
  return ": " + messages::to_valid_utf8(text.substr(0, text.find_first_of("\r\n"))) + "\n\n";
}

}  // namespace troupe::gateway
