#include "gateway/dns/asked_name.hpp"

#include <algorithm>
#include <optional>

#include "messages/lookup/sources.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/hex.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway::dns {

namespace {

bool ends_with(name_labels labels, name_labels end) {
  return labels.size() >= end.size() &&
         std::ranges::equal(labels.last(end.size()), end, same_label);
}

std::string joined(name_labels labels) {
  std::string text;
  for (const auto label : labels) {
    if (!text.empty())
      text += '.';
    text += label;
  }
  return text;
}

std::optional<named_address> from_hex(std::string_view digits) {
  const auto bytes = messages::from_hex(digits);
  if (!bytes || (bytes->size() != 4 && bytes->size() != 16))
    return std::nullopt;
  named_address address{.length = static_cast<std::uint8_t>(bytes->size())};
  std::ranges::copy(*bytes, address.bytes.begin());
  return address;
}

// 0 to 255, without leading zeros.
std::optional<std::uint8_t> decimal_byte(std::string_view text) {
  if (text.empty() || text.size() > 3 || (text.size() > 1 && text[0] == '0'))
    return std::nullopt;
  unsigned value = 0;
  for (const char c : text) {
    if (c < '0' || c > '9')
      return std::nullopt;
    value = value * 10 + static_cast<unsigned>(c - '0');
  }
  if (value > 255)
    return std::nullopt;
  return static_cast<std::uint8_t>(value);
}

// RFC 1035 section 3.5.
std::optional<named_address> reversed_v4(name_labels labels) {
  if (labels.size() != 4)
    return std::nullopt;
  named_address address{.length = 4};
  for (std::size_t i = 0; i < 4; ++i) {
    const auto byte = decimal_byte(labels[3 - i]);
    if (!byte)
      return std::nullopt;
    address.bytes[i] = *byte;
  }
  return address;
}

// RFC 3596 section 2.5.
std::optional<named_address> reversed_v6(name_labels labels) {
  if (labels.size() != 32)
    return std::nullopt;
  std::string digits;
  for (auto label = labels.rbegin(); label != labels.rend(); ++label) {
    if (label->size() != 1)
      return std::nullopt;
    digits += label->front();
  }
  return from_hex(digits);
}

// Names under arpa that are no whole address are a recursor's.
asked_name read_outside(name_labels labels) {
  static constexpr std::array<std::string_view, 2> v4{"in-addr", "arpa"};
  static constexpr std::array<std::string_view, 2> v6{"ip6", "arpa"};
  std::optional<named_address> address;
  if (ends_with(labels, v4))
    address = reversed_v4(labels.first(labels.size() - 2));
  else if (ends_with(labels, v6))
    address = reversed_v6(labels.first(labels.size() - 2));
  asked_name asked;
  if (address) {
    asked.kind = asked_kind::reverse;
    asked.address = *address;
  }
  return asked;
}

std::optional<asked_kind> kind_named(std::string_view label) {
  struct named {
    std::string_view label;
    asked_kind kind;
  };
  static constexpr std::array<named, 7> kinds{{{"service", asked_kind::service},
                                               {"node", asked_kind::node},
                                               {"query", asked_kind::query},
                                               {"connect", asked_kind::connect},
                                               {"ingress", asked_kind::ingress},
                                               {"virtual", asked_kind::virtual_ip},
                                               {"addr", asked_kind::address}}};
  for (const auto& known : kinds)
    if (same_label(label, known.label))
      return known.kind;
  return std::nullopt;
}

bool ends_sources(std::string_view label) {
  return same_label(label, "dcs") || same_label(label, "peers");
}

// NAME.NAME.dcs, NAME.NAME.peers, or both. "all" stands for every name.
bool read_sources(name_labels place, asked_name& asked) {
  std::string_view suffix;
  bool lacks_name = false;
  for (auto label = place.rbegin(); label != place.rend(); ++label) {
    lacks_name = ends_sources(*label);
    if (lacks_name)
      suffix = same_label(*label, "peers") ? messages::peer_source_suffix : "";
    else
      asked.datacenter.append(same_label(*label, "all") ? "*" : *label).append(suffix).append(",");
  }
  return !lacks_name && asked.kind != asked_kind::node && asked.kind != asked_kind::virtual_ip &&
         asked.kind != asked_kind::address;
}

// What stands between the kind and the domain. False: no place that there is.
bool read_place(name_labels place, asked_name& asked) {
  if (asked.kind == asked_kind::service && place.size() >= 2 && same_label(place[1], "port")) {
    asked.port = place[0];
    place = place.subspan(2);
  }
  if (place.empty())
    return true;
  if (place.size() >= 2 && ends_sources(place.back()))
    return read_sources(place, asked);
  if (place.size() > 2)
    return false;
  const bool of_peer =
      place.size() == 2 ? same_label(place[1], "peer") : asked.kind == asked_kind::virtual_ip;
  if (of_peer) {
    if (asked.kind != asked_kind::service && asked.kind != asked_kind::virtual_ip &&
        asked.kind != asked_kind::node)
      return false;
    asked.peer = place[0];
    return true;
  }
  if (place.size() == 2 && !same_label(place[1], "dc"))
    return false;
  asked.datacenter = place[0];
  return true;
}

bool is_underscored(std::string_view label) {
  return label.size() > 1 && label.front() == '_';
}

bool read_service(name_labels what, asked_name& asked) {
  if (what.size() == 2 && is_underscored(what[0]) && is_underscored(what[1])) {
    asked.name = what[0].substr(1);
    if (!same_label(what[1], "_tcp"))
      asked.tag = what[1].substr(1);
    return true;
  }
  // A tag may have dots in it, a service's name may not.
  asked.name = what.back();
  asked.tag = joined(what.first(what.size() - 1));
  return true;
}

bool read_query(name_labels what, asked_name& asked) {
  if (what.size() == 2 && same_label(what[1], "_tcp")) {
    asked.name = is_underscored(what[0]) ? what[0].substr(1) : what[0];
    return true;
  }
  asked.name = joined(what);
  return true;
}

bool read_address(name_labels what, asked_name& asked) {
  const auto address = what.size() == 1 ? from_hex(what[0]) : std::nullopt;
  if (address)
    asked.address = *address;
  return address.has_value();
}

bool read_what(name_labels what, asked_name& asked) {
  if (what.empty())
    return false;
  if (asked.kind == asked_kind::service)
    return read_service(what, asked);
  if (asked.kind == asked_kind::query)
    return read_query(what, asked);
  if (asked.kind == asked_kind::address)
    return read_address(what, asked);
  asked.name = joined(what);
  return what.size() == 1 || asked.kind == asked_kind::node;
}

// A port or a peer may be called like a kind.
bool names_port_or_peer(name_labels labels, std::size_t at) {
  if (at == 0 || at + 1 == labels.size())
    return false;
  const auto before = labels[at - 1];
  const bool precedes_peer = at + 3 == labels.size() && same_label(labels.back(), "peer");
  if (same_label(labels[at + 1], "port"))
    return same_label(before, "service") && !precedes_peer;
  return at >= 2 && at + 2 == labels.size() && same_label(labels[at + 1], "peer") &&
         (kind_named(before) || same_label(before, "port"));
}

// The last label that names a kind is the one: a service may itself be called "node".
bool read_form(name_labels labels, asked_name& asked) {
  for (std::size_t at = labels.size(); at-- > 0;) {
    const auto kind = kind_named(labels[at]);
    // RFC 2782's form may leave the word "service" out.
    const bool short_form =
        !kind && at == 1 && is_underscored(labels[0]) && is_underscored(labels[1]);
    if (!short_form && (!kind || names_port_or_peer(labels, at)))
      continue;
    asked.kind = kind.value_or(asked_kind::service);
    // Nothing of ours has a name that is no text.
    return std::ranges::all_of(labels, messages::is_utf8) &&
           read_what(labels.first(short_form ? 2 : at), asked) &&
           read_place(labels.subspan(at + 1), asked);
  }
  return false;
}

// A form without its first labels, or else unknown.
asked_name read_branch(name_labels labels) {
  asked_name rest;
  rest.kind = asked_kind::service;
  if (!labels.empty() &&
      (kind_named(labels[0]) || is_underscored(labels[0]) || same_label(labels[0], "port"))) {
    rest.kind = kind_named(labels[0]).value_or(asked_kind::service);
    labels = labels.subspan(1);
  }
  asked_name asked;
  if (!labels.empty() && ends_sources(labels.back())) {
    asked.kind = asked_kind::branch;
    return asked;
  }
  asked.kind = read_place(labels, rest) ? asked_kind::branch : asked_kind::unknown;
  if (!is_keyword(rest.datacenter))
    asked.datacenter = rest.datacenter;
  return asked;
}

}  // namespace

bool is_keyword(std::string_view label) {
  return kind_named(label) || same_label(label, "dc") || same_label(label, "peer") ||
         same_label(label, "port");
}

asked_name read_inside(name_labels labels) {
  asked_name asked;
  if (!read_form(labels, asked))
    asked = read_branch(labels);
  return asked;
}

bool same_label(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, messages::folded_letter, messages::folded_letter);
}

asked_name read_asked_name(name_labels labels,
                           std::span<const std::vector<std::string_view>> domains) {
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < domains.size(); ++i)
    if (ends_with(labels, domains[i]) && (!best || domains[i].size() > domains[*best].size()))
      best = i;
  if (!best)
    return read_outside(labels);
  auto asked = read_inside(labels.first(labels.size() - domains[*best].size()));
  asked.domain = *best;
  return asked;
}

}  // namespace troupe::gateway::dns
