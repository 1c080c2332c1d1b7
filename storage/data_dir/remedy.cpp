#include "storage/data_dir/remedy.hpp"

#include <string_view>

#include "messages/error_reason.hpp"

namespace troupe::storage {

namespace {

// Empty for damage, whose remedy depends on when it is found.
std::string_view remedy_unless_damaged(const messages::failure& why) {
  if (is_version_mismatch(why))
    return "Start the version that wrote this data, or a later one.";
  if (why.reason == messages::error_reason::address_space_limit)
    return "Then start the server again; acknowledged writes are kept.";
  if (why.code == messages::errc::corrupt)
    return {};
  return "Check the free space, permissions and health of the data directory's disk, then start "
         "the server again; acknowledged writes are kept. To replace the disk, see "
         "recovery.md#lost-disk "
         "in the manual.";
}

std::string joined_with_remedy(const messages::failure& why, std::string_view if_damaged) {
  const auto remedy = remedy_unless_damaged(why);
  return why.detail + ". " + std::string(remedy.empty() ? if_damaged : remedy);
}

}  // namespace

bool is_version_mismatch(const messages::failure& why) {
  return why.reason == messages::error_reason::version_mismatch;
}

bool is_damage(const messages::failure& why) {
  return why.code == messages::errc::corrupt && !is_version_mismatch(why);
}

std::string remedy_at_start(const messages::failure& why) {
  return joined_with_remedy(
      why,
      "If other servers have a leader, run `troupe data-dir recover -reset` and start again "
      "without -bootstrap: the server refetches its data. Otherwise save what is intact with "
      "`troupe data-dir export -salvage`, and restore that or a backup into a new cluster: see "
      "recovery.md#lost-disk in the manual.");
}

std::string remedy_while_running(const messages::failure& why) {
  return joined_with_remedy(why,
                            "Start the server again: it verifies its data, and repairs it from its "
                            "log or from the other servers.");
}

}  // namespace troupe::storage
