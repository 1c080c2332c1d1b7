// Percent decoding and query strings, compatible with Go's net/url. Inline, because the HTTP server
// runs it for every request.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/system/http_text.hpp"

namespace troupe::actors {

// False: a malformed escape; `out` then holds what precedes it. `plus_is_blank`: in queries only.
inline bool percent_decode(std::string_view text, bool plus_is_blank, std::string& out) {
  out.clear();
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out += text[i] == '+' && plus_is_blank ? ' ' : text[i];
      continue;
    }
    if (i + 2 >= text.size())
      return false;
    unsigned byte = 0;
    const auto* const digits = text.data() + i + 1;
    if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
      return false;
    out += static_cast<char>(byte);
    i += 2;
  }
  return true;
}

// Go's url.QueryEscape.
inline std::string query_escaped(std::string_view text) {
  auto out = percent_encoded(text, " ");
  std::replace(out.begin(), out.end(), ' ', '+');
  return out;
}

// Appends the decoded pairs; a Parameter has the strings `name` and `value`. False: one is
// malformed.
template <class Parameter>
bool parse_query(std::string_view text, std::vector<Parameter>& out) {
  bool good = true;
  while (!text.empty()) {
    const auto pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(text.size(), pair.size() + 1));
    if (pair.empty())
      continue;
    const auto split = pair.find('=');
    Parameter parsed;
    // Go refuses a semicolon as a separator and as a part of a pair.
    good = pair.find(';') == std::string_view::npos && good;
    good = percent_decode(pair.substr(0, split), true, parsed.name) && good;
    if (split != std::string_view::npos)
      good = percent_decode(pair.substr(split + 1), true, parsed.value) && good;
    out.push_back(std::move(parsed));
  }
  return good;
}

// Go's url.Values.Encode: sorted by name.
template <class Parameter>
std::string encode_query(std::vector<Parameter> query) {
  std::stable_sort(query.begin(), query.end(),
                   [](const auto& a, const auto& b) { return a.name < b.name; });
  std::string out;
  for (const auto& each : query) {
    if (!out.empty())
      out += '&';
    out += query_escaped(each.name);
    out += '=';
    out += query_escaped(each.value);
  }
  return out;
}

}  // namespace troupe::actors
