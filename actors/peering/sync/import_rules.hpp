// What may cross a peering. The exporter applies these rules before it sends, so that one bad
// instance does not fail the peering; the importer applies them because it does not trust the peer.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "messages/peering/peering.pb.h"

namespace troupe::actors::peering {

// Not empty, bounded, UTF-8, without control characters.
bool is_importable_name(std::string_view name);
// The same, and neither "consul" nor "*".
bool is_exportable_name(std::string_view service);

// A copy of only the fields that peers share. The node is placed in `datacenter`.
messages::CheckServiceNode shared_fields(const messages::CheckServiceNode& instance,
                                         const std::string& datacenter);

// Why a row made of shared_fields() cannot be imported; empty if it can. `trust_domain` is the
// exporter's. The text contains nothing of the row.
std::string import_refusal(const messages::ImportedInstance& row, std::string_view trust_domain);

// For messages and logs: bounded, with control characters replaced.
std::string printable(std::string_view text, std::size_t bytes_max);
// 'instance "ID" of service "NAME" on node "NODE"'
std::string describe_instance(const messages::ImportedInstance& row);

std::uint64_t service_digest(std::string_view name);
// Of a row whose own digest is not set yet.
std::uint64_t instance_digest(const messages::ImportedInstance& row);

}  // namespace troupe::actors::peering
