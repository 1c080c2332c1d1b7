#include "gateway/http/server/socket_file.hpp"

#include <cerrno>
#include <charconv>
#include <cstring>
#include <optional>
#include <vector>

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::gateway {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr unsigned unchanged = -1;  // what chown(2) takes for that

std::optional<unsigned> to_number(const std::string& text, int base) {
  unsigned number = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  return error == std::errc{} && stop == end ? std::optional(number) : std::nullopt;
}

// Row: passwd or group. `look_up`: getpwnam_r or getgrnam_r.
template <class Row, class Look, class Id>
result<unsigned> id_of(const std::string& name, const char* what, Look look_up, Id Row::*id) {
  if (name.empty())
    return unchanged;
  if (const auto number = to_number(name, 10))
    return *number;
  Row row{};
  Row* found = nullptr;
  std::vector<char> texts(std::size_t{64} * 1024);
  look_up(name.c_str(), &row, texts.data(), texts.size(), &found);
  if (found == nullptr)
    return failure{errc::io, std::string("unknown ") + what + " \"" + name + "\""};
  return row.*id;
}

failure refused(const char* what) {
  return {errc::io, std::string(what) + ": " + std::strerror(errno)};
}

}  // namespace

result<void> give_rights(const std::string& path, const socket_file_rights& rights) {
  const auto user = id_of(rights.user, "user", getpwnam_r, &passwd::pw_uid);
  if (!user)
    return user.error();
  const auto group = id_of(rights.group, "group", getgrnam_r, &::group::gr_gid);
  if (!group)
    return group.error();
  if (!rights.mode.empty()) {
    const auto mode = to_number(rights.mode, 8);
    if (!mode || *mode > 07777)
      return failure{errc::io, "invalid mode \"" + rights.mode + "\""};
    if (::chmod(path.c_str(), *mode) != 0)
      return refused("chmod");
  }
  if ((*user == unchanged && *group == unchanged) || ::chown(path.c_str(), *user, *group) == 0)
    return {};
  const bool is_forbidden = errno == EPERM;
  auto why = refused("chown");
  if (is_forbidden)
    why.detail +=
        " (without CAP_CHOWN, unix_sockets can name only the agent's own user and its groups; "
        "under systemd, add the group with SupplementaryGroups=)";
  return why;
}

}  // namespace troupe::gateway
