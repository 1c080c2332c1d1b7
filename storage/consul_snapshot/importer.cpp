#include "storage/consul_snapshot/importer.hpp"

#include <fmt/core.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"
#include "messages/msgpack/fill_row.hpp"

namespace troupe::storage::consul {

void findings::add(const std::string& text, loss_kind kind) {
  constexpr std::size_t distinct_texts = 100;
  if (counts_.size() < distinct_texts || counts_.contains({text, kind}))
    ++counts_[{text, kind}];
  else
    ++counts_[{"~ and further findings", loss_kind::other}];
}

void findings::report(std::vector<std::string>& lines,
                      std::map<std::string, loss_kind>& kinds) const {
  for (const auto& [finding, count] : counts_) {
    lines.push_back(fmt::format("{} ({} record{})", finding.first, count, count == 1 ? "" : "s"));
    kinds[lines.back()] = finding.second;
  }
}

messages::result<bool> importer::fill(const value& from, google::protobuf::Message& into,
                                      const std::string& what, risk at_stake) {
  // A row travels in one log entry, with its key.
  constexpr auto row_bytes = messages::limits::log_entry_bytes_max / 4 * 3;
  const auto filled = fill_row(from, into);
  if (!filled)
    return filled.error();
  if (filled->is_enterprise) {
    blockers.add(what + " in or for an Enterprise namespace or partition: left out",
                 loss_kind::enterprise);
    return false;
  }
  if (into.ByteSizeLong() > row_bytes) {
    blockers.add(fmt::format("{} larger than {} MiB: left out", what, row_bytes >> 20U));
    return false;
  }
  for (const auto& field : filled->unknown_fields)
    (at_stake == risk::access ? blockers : warnings)
        .add(what + ": the unknown field " + messages::go_quote(field) + " is left out",
             loss_kind::unknown_field);
  return true;
}

messages::failure missing(const char* field) {
  return {messages::errc::failed, std::string("it has no ") + field};
}

}  // namespace troupe::storage::consul
