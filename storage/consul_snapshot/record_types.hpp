// What becomes of each type of record in a Consul snapshot.
#pragma once

#include <cstdint>
#include <string>

#include "storage/consul_snapshot/importer.hpp"

namespace troupe::storage::consul {

// As `consul snapshot inspect` names it; else "Unknown(NUMBER)".
std::string record_type_name(std::uint8_t type);

// Consumes the record's value.
messages::result<void> import_record(importer& to, std::uint8_t type, decoder& from);

}  // namespace troupe::storage::consul
