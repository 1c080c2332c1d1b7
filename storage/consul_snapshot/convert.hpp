// Converts a snapshot of Consul into one of troupe, which is then restored like any other.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "messages/cluster/restore.pb.h"
#include "messages/result.hpp"

namespace troupe::storage {

namespace index_names {

// Only in a converted snapshot; its restore removes it.
inline const std::string converted = "converted-from-consul";

}  // namespace index_names

namespace consul {

struct conversion_options {
  std::filesystem::path scratch;  // needs room for the state, in a file without a name
  std::int64_t unix_now_ns = 0;
  std::function<void(int percent)> on_progress = {};  // every tenth of a large snapshot
  std::function<messages::result<void>()> may_go_on = {};
  std::string datacenter = {};    // another datacenter's snapshot is refused; empty: none is
  std::string renamed_from = {};  // the snapshot must be of this one, and its nodes move
};

enum class loss_kind : std::uint8_t {
  none,  // the record is imported whole
  other,
  unknown_field,
  legacy,
  enterprise,
  peering,
  builtin_ca_key,
  external_ca_key,
};

struct conversion_report {
  // Consul's meta.json; `tables` are the record types, by Consul's names.
  messages::ArchiveFacts source;
  // That of its servers, or else of most nodes. Empty if no node names one.
  std::string datacenter;
  // What was left out or changed, each with its count.
  std::vector<std::string> warnings;
  // The same, where the loss changes who has access or breaks certificates. Only an operator may
  // accept these.
  std::vector<std::string> blockers;
  // Of every warning and blocker.
  std::map<std::string, loss_kind> kinds;
};

// By its meta.json alone.
bool is_snapshot(const std::filesystem::path& file);

// Reads the file once, one record at a time, and verifies its checksums before it writes the
// archive to `descriptor`.
messages::result<conversion_report> convert(const std::filesystem::path& file, int descriptor,
                                            const conversion_options& options);

// The flag of `snapshot restore` that accepts this blocker. Its ID depends on the text and the
// count, so it accepts no more than the operator has seen.
std::string flag_to_accept(const std::string& blocker);

// Fails with the blockers whose IDs are not in `accepted`, and how to accept them. The ID "all"
// accepts every one.
messages::result<void> check_losses(const conversion_report& report,
                                    const std::vector<std::string>& accepted);

}  // namespace consul

}  // namespace troupe::storage
