#include "actors/health_prober/probes/http1_call.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>

#include <fmt/core.h>

#include "actors/system/http_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

using messages::go_quote;

namespace {

constexpr std::size_t head_bytes_max = messages::limits::check_response_header_bytes;
constexpr std::size_t chunk_line_bytes_max = 4096;

// Up to the end of a line, whether it is "\r\n" or "\n" alone.
std::string_view line_of(std::string_view text) {
  text = text.substr(0, text.find('\n'));
  if (text.ends_with('\r'))
    text.remove_suffix(1);
  return text;
}

// With the empty line that ends it; npos: it is not whole.
std::size_t head_size(std::string_view text) {
  for (std::size_t line = 0;;) {
    const auto end = text.find('\n', line);
    if (end == std::string_view::npos)
      return end;
    if (line_of(text.substr(line)).empty())
      return end + 1;
    line = end + 1;
  }
}

// Whether the line belongs to the one before it.
bool is_continued(std::string_view line) {
  return line.starts_with(' ') || line.starts_with('\t');
}

// Go lets blanks pass, and then knows the name with them: "Content-Length " is not the length.
bool is_lenient_name(std::string name) {
  std::replace(name.begin(), name.end(), ' ', '-');
  return is_token(name);
}

// All of the text; none: it is no such number.
std::optional<std::uint64_t> parse_number(std::string_view text, int base) {
  std::uint64_t number = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  if (error != std::errc{} || stop != end)
    return std::nullopt;
  return number;
}

bool is_version(std::string_view text) {
  return text.size() == 8 && text.starts_with("HTTP/") && std::isdigit(text[5]) != 0 &&
         text[6] == '.' && std::isdigit(text[7]) != 0;
}

bool carries_length(const http_request& request) {
  return !request.body.empty() || request.method == "POST" || request.method == "PUT" ||
         request.method == "PATCH";
}

}  // namespace

http1_call::http1_call(const http_request& request) : expects_body_(request.method != "HEAD") {
  output_ =
      fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n", request.method, request.target, request.host);
  for (const auto& [name, value] : request.headers)
    output_.append(name).append(": ").append(value).append("\r\n");
  if (carries_length(request))
    output_ += fmt::format("Content-Length: {}\r\n", request.body.size());
  output_ += "\r\n" + request.body;
}

std::string http1_call::take_output() {
  return std::exchange(output_, {});
}

void http1_call::receive(std::string_view bytes) {
  received_ += bytes.size();
  input_.append(bytes);
  while (!response_.is_over() && step()) {
  }
  if (!response_.is_over() && response_.code == 0 && head_bytes_ + input_.size() > head_bytes_max) {
    response_.error =
        fmt::format("net/http: server response headers exceeded {} bytes; aborted", head_bytes_max);
  }
}

void http1_call::receive_end() {
  if (next_ == part::body_until_end)
    response_.is_complete = true;
  else if (received_ == 0)
    response_.error = "EOF";
  else
    fail("unexpected EOF");
}

bool http1_call::fail(const std::string& why) {
  response_.error = "net/http: HTTP/1.x transport connection broken: " + why;
  return false;
}

bool http1_call::step() {
  switch (next_) {
    case part::status_line:
      return read_status_line();
    case part::head:
      return read_head();
    case part::body_of_length:
    case part::body_until_end:
    case part::chunk:
      return read_body();
    case part::chunk_size:
      return read_chunk_size();
    case part::chunk_end:
      return read_chunk_end();
  }
  return false;
}

bool http1_call::read_status_line() {
  const auto end = input_.find('\n');
  if (end == std::string::npos)
    return false;
  const std::string line(line_of(input_));
  input_.erase(0, end + 1);
  head_bytes_ += end + 1;
  const auto space = line.find(' ');
  if (space == std::string::npos)
    return fail("malformed HTTP response " + go_quote(line));
  const auto status = std::min(line.find_first_not_of(' ', space), line.size());
  status_ = line.substr(status);
  const auto code = status_.substr(0, status_.find(' '));
  const auto number = parse_number(code, 10);
  if (code.size() != 3 || !number)
    return fail("malformed HTTP status code " + go_quote(code));
  if (!is_version(line.substr(0, space)))
    return fail("malformed HTTP version " + go_quote(line.substr(0, space)));
  code_ = static_cast<int>(*number);
  is_http10_ = line.compare(0, space, "HTTP/1.0") == 0;
  next_ = part::head;
  return true;
}

bool http1_call::read_head() {
  const auto size = head_size(input_);
  if (size == std::string::npos)
    return false;
  head_bytes_ += size;
  std::string_view left = std::string_view(input_).substr(0, size);
  if (is_continued(left))
    return fail("malformed MIME header initial line: " + go_quote(line_of(left)));
  while (!line_of(left).empty()) {
    std::string field(trimmed(line_of(left)));
    left.remove_prefix(left.find('\n') + 1);
    while (is_continued(left)) {
      field.append(" ").append(trimmed(line_of(left)));
      left.remove_prefix(left.find('\n') + 1);
    }
    const auto colon = field.find(':');
    if (colon == std::string::npos)
      return fail("malformed MIME header: missing colon: " + go_quote(field));
    const auto name = std::string_view(field).substr(0, colon);
    const auto value = std::string_view(field).substr(colon + 1);
    if (!is_lenient_name(std::string(name)) || !is_field_value(value))
      return fail("malformed MIME header line: " + go_quote(field));
    if (!response_.add_header(name, trimmed(value)))
      return fail("message too large");
  }
  input_.erase(0, size);
  const bool is_informational = code_ >= 100 && code_ <= 199 && code_ != 101;
  if (is_informational) {
    response_.headers.clear();
    next_ = part::status_line;
    return true;
  }
  begin_body();
  return !response_.is_over();
}

// A head that leaves open where the body ends is no answer: who reads it otherwise than we do would
// see another one.
void http1_call::begin_body() {
  std::optional<std::string> length;
  int encodings = 0;
  bool is_chunked = false;
  for (const auto& [name, value] : response_.headers) {
    if (name == "content-length") {
      if (length && *length != value) {
        fail("http: message cannot contain multiple Content-Length headers; got " +
             go_quote(*length) + " and " + go_quote(value));
        return;
      }
      length = value;
    } else if (name == "transfer-encoding" && !is_http10_) {
      ++encodings;
      is_chunked = folded(value) == "chunked";
    }
  }
  if (encodings > 1 || (encodings == 1 && !is_chunked)) {
    fail("unsupported transfer encoding");
    return;
  }
  const auto bytes = length ? parse_number(*length, 10) : std::nullopt;
  if (length && !bytes) {
    fail("bad Content-Length " + go_quote(*length));
    return;
  }
  response_.code = code_;
  response_.status = std::move(status_);
  if (!expects_body_ || code_ <= 199 || code_ == 204 || code_ == 304)
    response_.is_complete = true;
  else if (is_chunked)
    next_ = part::chunk_size;
  else
    next_ = length ? part::body_of_length : part::body_until_end;
  left_ = bytes.value_or(0);
  if (next_ == part::body_of_length && left_ == 0)
    response_.is_complete = true;
}

bool http1_call::read_body() {
  const bool is_bounded = next_ != part::body_until_end;
  const auto bytes = is_bounded
                         ? static_cast<std::size_t>(std::min<std::uint64_t>(left_, input_.size()))
                         : input_.size();
  response_.body.append(input_, 0, bytes);
  input_.erase(0, bytes);
  left_ -= is_bounded ? bytes : 0;
  if (!is_bounded || left_ > 0)
    return false;
  if (next_ == part::chunk)
    next_ = part::chunk_end;
  else
    response_.is_complete = true;
  return true;
}

bool http1_call::read_chunk_size() {
  const auto end = input_.find("\r\n");
  if (end == std::string::npos)
    return input_.size() > chunk_line_bytes_max ? fail("header line too long") : false;
  const auto line = std::string_view(input_).substr(0, end);
  const auto size = parse_number(trimmed(line.substr(0, line.find(';'))), 16);
  if (!size)
    return fail("invalid byte in chunk length");
  input_.erase(0, end + 2);
  left_ = *size;
  next_ = part::chunk;
  if (left_ == 0)  // trailers may follow: nobody asks for them
    response_.is_complete = true;
  return true;
}

bool http1_call::read_chunk_end() {
  if (input_.size() < 2)
    return false;
  if (!input_.starts_with("\r\n"))
    return fail("malformed chunked encoding");
  input_.erase(0, 2);
  next_ = part::chunk_size;
  return true;
}

}  // namespace troupe::actors
