#include "gateway/http/url.hpp"

#include <algorithm>
#include <utility>

#include "actors/system/url_query.hpp"

namespace troupe::gateway {

bool percent_decode(std::string_view text, bool plus_is_blank, std::string& out) {
  return actors::percent_decode(text, plus_is_blank, out);
}

bool parse_query(std::string_view text, std::vector<query_parameter>& out) {
  const bool is_valid = actors::parse_query(text, out);
  // Renamed here, so that forwarding, shared reads and the audit log all see one name.
  const auto alias = std::ranges::find(out, "datacenter", &query_parameter::name);
  if (alias == out.end())
    return is_valid;
  const auto dc = std::ranges::find(out, "dc", &query_parameter::name);
  if (dc == out.end())
    alias->name = "dc";
  else if (dc->value.empty())
    dc->value = alias->value;
  return is_valid;
}

std::string encode_query(std::vector<query_parameter> query) {
  return actors::encode_query(std::move(query));
}

std::string clean_path(std::string_view path) {
  std::string out;
  out.reserve(path.size() + 1);
  std::size_t at = 0;
  while (at <= path.size()) {
    const auto end = std::min(path.find('/', at), path.size());
    const auto segment = path.substr(at, end - at);
    at = end + 1;
    if (segment.empty() || segment == ".")
      continue;
    if (segment == "..") {
      out.resize(out.empty() ? 0 : out.rfind('/'));
      continue;
    }
    out += '/';
    out += segment;
  }
  if (out.empty() || path.ends_with('/'))
    out += '/';
  return out;
}

bool is_clean(std::string_view path) {
  if (!path.starts_with('/'))
    return false;
  // Looked at without copying: nearly every path is clean.
  for (auto at = path.find('/'); at != std::string_view::npos; at = path.find('/', at + 1)) {
    const auto rest = path.substr(at + 1);
    if (rest.starts_with('/') || rest == "." || rest == ".." || rest.starts_with("./") ||
        rest.starts_with("../"))
      return false;
  }
  return true;
}

bool has_control_characters(std::string_view decoded_path) {
  return std::any_of(decoded_path.begin(), decoded_path.end(),
                     [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

}  // namespace troupe::gateway
