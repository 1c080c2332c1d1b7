// Commands as they stand in the Raft log. One guard before it, for whoever proposes; and what an
// entry is read as, the same on every server.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "messages/cluster/raft.pb.h"
#include "messages/command.pb.h"
#include "messages/result.hpp"

namespace troupe::storage {

// The data of an entry. Fails with errc::bad_request for what the state machine could not read back
// or would not know.
messages::result<std::string> to_log(const messages::Command& command);
// Adds Command.author to such data.
void add_author(std::string& data, const messages::WriteAuthor& author);

// What of log_vocabulary every server has to know for it.
unsigned needed_vocabulary(const messages::Command& command);

// The kind or verb in it that this version does not know; empty: none.
std::string_view unknown_verb(const messages::Command& command);

// The command of an entry. Nothing: it holds none that anybody can carry out, as servers wrote them
// before they looked; it fails, and the state stays as it is. Fails with errc::corrupt if the
// server cannot go on: the data is damaged, or of a newer version.
messages::result<std::optional<messages::Command>> from_log(const messages::LogEntry& entry);

// Whether the data is no command of any version: the entry would end every server that reads it.
bool is_damaged(const messages::LogEntry& entry);

// Unset: the entry holds something else.
std::optional<messages::StateCheck> state_check_in(const messages::LogEntry& entry);

}  // namespace troupe::storage
