#include "gateway/xds/ads/discovery_messages.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include <fmt/core.h>
#include <google/protobuf/io/coded_stream.h>

#include "messages/envoy/discovery.pb.h"
#include "messages/text/base64.hpp"

namespace troupe::gateway::xds {

namespace {

namespace discovery_v3 = envoy::service::discovery::v3;

constexpr std::size_t xds_node_text_bytes_max = 1024;
constexpr std::size_t software_bytes = 64;
constexpr std::size_t error_bytes = 2048;

// Keeps the start and the end, in whole UTF-8 characters.
std::string abridged(std::string text, std::size_t bytes) {
  if (text.size() <= bytes)
    return text;
  const auto boundary = [&text](std::size_t at) {
    while (at > 0 && (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80)
      --at;
    return at;
  };
  return text.substr(0, boundary(bytes / 2)) + " ... " +
         text.substr(boundary(text.size() - bytes / 2));
}

// Envoy may repeat its node, 61 kB, in every ACK. It precedes all other fields but version_info.
std::string without_node(std::string_view bytes, std::uint32_t node_field) {
  constexpr std::uint32_t length_delimited = 2;
  std::string kept;
  for (std::uint32_t field = 1; field <= node_field; ++field) {
    google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                              static_cast<int>(bytes.size()));
    int size = 0;
    if (in.ReadTag() != (field << 3 | length_delimited) || !in.ReadVarintSizeAsInt(&size) ||
        !in.Skip(size))
      continue;
    const auto end = static_cast<std::size_t>(in.CurrentPosition());
    if (field != node_field)
      kept += bytes.substr(0, end);
    bytes.remove_prefix(end);
  }
  kept += bytes;
  return kept;
}

messages::result<void> read_node(const envoy::config::core::v3::Node& node, client_node& out) {
  const auto metadata = [&fields = node.metadata().fields()](const char* key) {
    const auto found = fields.find(key);
    return found == fields.end() ? std::string() : found->second.string_value();
  };
  out.id = node.id();
  out.node_name = metadata("node_name");
  out.token = metadata("x-consul-token");
  out.is_proxyless = node.user_agent_name().starts_with("gRPC");
  auto version = node.user_agent_version();
  if (node.has_user_agent_build_version()) {
    const auto& built = node.user_agent_build_version().version();
    version = fmt::format("{}.{}.{}", built.major_number(), built.minor_number(), built.patch());
  }
  out.software =
      abridged(node.user_agent_name() + (version.empty() ? "" : " ") + version, software_bytes);
  const auto refuse = [](std::string why) {
    return messages::failure{messages::errc::bad_request, std::move(why)};
  };
  if (out.id.empty() && !out.is_proxyless)
    return refuse("the first request must have node.id, the service ID of the proxy");
  if (std::max({out.id.size(), out.node_name.size(), out.token.size()}) > xds_node_text_bytes_max)
    return refuse(fmt::format("node.id or a value of node.metadata is longer than {} bytes",
                              xds_node_text_bytes_max));
  for (const char* key : {"namespace", "partition"}) {
    if (const auto value = metadata(key); !value.empty() && value != "default")
      return refuse(fmt::format("node.metadata.{} must be \"default\"", key));
  }
  return {};
}

std::vector<std::string> take_names(google::protobuf::RepeatedPtrField<std::string>& names) {
  return {std::make_move_iterator(names.begin()), std::make_move_iterator(names.end())};
}

std::string with_note(const std::string& version, const std::string& note) {
  return note.empty() ? version : version + '~' + messages::to_base64url(note);
}

std::string note_of(std::string_view version) {
  const auto mark = version.find('~');
  auto note =
      messages::from_base64url(mark == std::string_view::npos ? "" : version.substr(mark + 1));
  return note ? *std::move(note) : std::string();
}

template <class Request>
messages::result<discovery_request> parse_as(std::string_view bytes, client_node* node) {
  Request wire;
  if (!wire.ParseFromString(without_node(bytes, node == nullptr ? Request::kNodeFieldNumber : 0)))
    return messages::failure{messages::errc::bad_request,
                             "the request is not a valid " + wire.GetTypeName()};
  if (wire.type_url().empty())
    return messages::failure{messages::errc::bad_request, "type URL is required for ADS"};
  if (node != nullptr) {
    if (auto valid = read_node(wire.node(), *node); !valid)
      return valid.error();
  }
  discovery_request request;
  request.type = find_resource_type(wire.type_url());
  request.nonce = wire.response_nonce();
  if (wire.has_error_detail())
    request.error = without_key_material(wire.error_detail().message());
  if constexpr (requires { wire.resource_names(); }) {
    request.subscribe = take_names(*wire.mutable_resource_names());
    request.has_resources = !wire.version_info().empty();
    request.notes = note_of(wire.version_info());
  } else {
    request.subscribe = take_names(*wire.mutable_resource_names_subscribe());
    request.unsubscribe = take_names(*wire.mutable_resource_names_unsubscribe());
    for (const auto& [name, version] : wire.initial_resource_versions()) {
      request.initial_versions.emplace_back(name, version.substr(0, version.find('~')));
      request.notes += note_of(version);
    }
    request.has_resources = !request.initial_versions.empty();
  }
  return request;
}

// The length of the PEM block or inline value that `text` starts with. 0: there is none.
std::size_t key_material_length(std::string_view text) {
  if (text.starts_with("-----BEGIN"))
    return std::min(text.find("-----END"), text.size());
  if (!text.starts_with("inline_") && !text.starts_with("inlineBytes") &&
      !text.starts_with("inlineString"))
    return 0;
  const auto colon = text.substr(0, sizeof("inline_string\":")).find(':');
  if (colon == std::string_view::npos)
    return 0;
  auto at = std::min(text.find('"', colon), text.size()) + 1;
  while (at < text.size() && text[at] != '"')
    at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

}  // namespace

messages::result<discovery_request> parse_request(protocol_variant variant, std::string_view bytes,
                                                  client_node* node) {
  return variant == protocol_variant::delta
             ? parse_as<discovery_v3::DeltaDiscoveryRequest>(bytes, node)
             : parse_as<discovery_v3::DiscoveryRequest>(bytes, node);
}

std::string encode_response(protocol_variant variant, const discovery_response& response) {
  const std::string type_url(type_url_of(response.type));
  const auto fill = [&type_url](google::protobuf::Any& any, const stored_resource& from) {
    any.set_type_url(type_url);
    any.set_value(from.bytes);
  };
  if (variant == protocol_variant::sotw) {
    discovery_v3::DiscoveryResponse wire;
    wire.set_type_url(type_url);
    wire.set_nonce(response.nonce);
    std::string versions;
    std::string notes;
    for (const auto& each : response.resources) {
      fill(*wire.add_resources(), *each);
      versions += each->version;
      notes += each->note;
    }
    wire.set_version_info(with_note(version_of(versions), notes));
    return wire.SerializeAsString();
  }
  discovery_v3::DeltaDiscoveryResponse wire;
  wire.set_type_url(type_url);
  wire.set_nonce(response.nonce);
  for (const auto& each : response.resources) {
    auto& added = *wire.add_resources();
    added.set_name(each->name);
    added.set_version(with_note(each->version, each->note));
    fill(*added.mutable_resource(), *each);
  }
  for (const auto& name : response.removed)
    wire.add_removed_resources(name);
  return wire.SerializeAsString();
}

std::string without_key_material(std::string_view message) {
  std::string text;
  while (!message.empty()) {
    const auto hidden = key_material_length(message);
    text += hidden > 0 ? "[hidden]" : message.substr(0, 1);
    message.remove_prefix(std::max<std::size_t>(hidden, 1));
  }
  return abridged(std::move(text), error_bytes);
}

}  // namespace troupe::gateway::xds
