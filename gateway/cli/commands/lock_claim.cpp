#include "gateway/cli/commands/lock_claim.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/commands/lock_slots.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/error_reason.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/kv/kv_change.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::errc;
using messages::failure;
using messages::KvEntry;
using messages::result;

constexpr std::string_view lock_key = ".lock";
// By these each kind of lock knows that a key is one of its own.
constexpr std::uint64_t alone_flags = 3304740253564472344;
constexpr std::uint64_t slots_flags = messages::semaphore_flags;

failure while_it(std::string_view what, const failure& why) {
  return with_detail(why, fmt::format("failed to {}: {}", what, why.detail));
}

result<lock_view> read_keys(const api_client& client, const std::string& key,
                            api_client::parameters query) {
  const auto answer =
      client.expect<std::vector<KvEntry>>("GET", key_path(key), std::move(query), {}, {200, 404});
  if (!answer)
    return answer.error();
  return lock_view{answer->value, answer->index};
}

// Whether it was written, or removed.
result<bool> change(const api_client& client, const std::string& method, const std::string& key,
                    api_client::parameters query, const std::string& value = {}) {
  const auto answer = client.expect<bool>(method, key_path(key), std::move(query), value);
  if (!answer)
    return answer.error();
  return answer->value;
}

const KvEntry* find_key(const lock_view& seen, const std::string& key) {
  const auto found = std::find_if(seen.entries.begin(), seen.entries.end(),
                                  [&key](const KvEntry& each) { return each.key() == key; });
  return found == seen.entries.end() ? nullptr : &*found;
}

class lone_claim final : public lock_claim {
 public:
  lone_claim(const api_client& client, const std::string& prefix)
      : client_(&client), key_(key_below(prefix, lock_key)) {}

  std::string session_behavior() const override { return "release"; }
  result<void> announce(const std::string& /*session*/) override { return {}; }

  result<lock_view> look(api_client::parameters query) const override {
    auto seen = read_keys(*client_, key_, std::move(query));
    return seen ? std::move(seen) : while_it("read lock", seen.error());
  }

  result<attempt> try_to_take(const lock_view& seen, const std::string& session) override {
    const auto* entry = find_key(seen, key_);
    if (entry != nullptr && entry->flags() != alone_flags)
      return not_ours();
    if (entry != nullptr && !entry->session().empty())
      return attempt::held_by_others;
    const auto done = change(*client_, "PUT", key_,
                             {{"acquire", session}, {"flags", std::to_string(alone_flags)}});
    if (!done)
      return while_it("acquire lock", done.error());
    if (*done)
      return attempt::taken;
    const auto now = look({});
    if (!now)
      return now.error();
    entry = find_key(*now, key_);
    return entry != nullptr && !entry->session().empty() ? attempt::outrun : attempt::delayed;
  }

  bool is_held(const lock_view& seen, const std::string& session) const override {
    const auto* entry = find_key(seen, key_);
    return entry != nullptr && entry->session() == session;
  }

  result<void> give_back(const std::string& session) override {
    const auto done = change(*client_, "PUT", key_,
                             {{"release", session}, {"flags", std::to_string(alone_flags)}});
    return done ? result<void>() : while_it("release lock", done.error());
  }

  result<bool> clean_up() override {
    const auto seen = look({});
    if (!seen)
      return seen.error();
    const auto* entry = find_key(*seen, key_);
    if (entry == nullptr)
      return true;
    if (entry->flags() != alone_flags)
      return not_ours();
    if (!entry->session().empty())
      return false;
    const auto done =
        change(*client_, "DELETE", key_, {{"cas", std::to_string(entry->modify_index())}});
    return done ? done : while_it("remove lock", done.error());
  }

 private:
  static failure not_ours() { return {errc::conflict, "Existing key does not match lock use"}; }

  const api_client* client_;
  std::string key_;
};

class slot_claim final : public lock_claim {
 public:
  slot_claim(const api_client& client, const std::string& prefix, std::int64_t limit)
      : client_(&client), folder_(key_below(prefix, "")), limit_(limit) {}

  // Who ends without a word leaves no key behind.
  std::string session_behavior() const override { return "delete"; }

  result<void> announce(const std::string& session) override {
    const auto done = change(*client_, "PUT", key_below(folder_, session),
                             {{"acquire", session}, {"flags", std::to_string(slots_flags)}});
    if (done && *done)
      return {};
    return while_it(
        "make contender entry",
        done ? failure{errc::conflict, "the key is locked by another session"} : done.error());
  }

  result<lock_view> look(api_client::parameters query) const override {
    query.emplace_back("recurse", "");
    auto seen = read_keys(*client_, folder_, std::move(query));
    return seen ? std::move(seen) : while_it("read prefix", seen.error());
  }

  result<attempt> try_to_take(const lock_view& seen, const std::string& session) override {
    auto slots = slots_in(seen);
    if (!slots)
      return slots.error();
    if (slots->limit != limit_)
      return failure{errc::conflict, fmt::format("semaphore limit conflict (lock: {}, local: {})",
                                                 slots->limit, limit_)};
    if (slots->is_full())
      return attempt::held_by_others;
    slots->holders.insert(session);
    const auto done = write(*slots, find_key(seen, key()));
    if (!done)
      return done.error();
    return *done ? attempt::taken : attempt::outrun;
  }

  bool is_held(const lock_view& seen, const std::string& session) const override {
    const auto slots = slots_in(seen);
    return slots && slots->holders.contains(session);
  }

  result<void> give_back(const std::string& session) override {
    for (bool is_written = false; !is_written;) {
      const auto seen = look({});
      if (!seen)
        return seen.error();
      auto slots = slots_in(*seen);
      if (!slots)
        return slots.error();
      if (slots->holders.erase(session) == 0)
        break;
      const auto done = write(*slots, find_key(*seen, key()));
      if (!done)
        return done.error();
      is_written = *done;
    }
    const auto gone = change(*client_, "DELETE", key_below(folder_, session), {});
    return gone ? result<void>() : gone.error();
  }

  result<bool> clean_up() override {
    const auto seen = look({});
    if (!seen)
      return seen.error();
    const auto* entry = find_key(*seen, key());
    if (entry == nullptr)
      return true;
    const auto slots = slots_in(*seen);
    if (!slots)
      return slots.error();
    if (!slots->holders.empty())
      return false;
    const auto done =
        change(*client_, "DELETE", key(), {{"cas", std::to_string(entry->modify_index())}});
    return done ? done : while_it("remove semaphore", done.error());
  }

 private:
  std::string key() const { return key_below(folder_, lock_key); }

  // Without those whose sessions are over.
  result<lock_slots> slots_in(const lock_view& seen) const {
    const auto* entry = find_key(seen, key());
    if (entry == nullptr)
      return lock_slots{.limit = limit_};
    if (entry->flags() != slots_flags)
      return failure{errc::conflict, "Existing key does not match semaphore use"};
    auto slots =
        entry->value().empty() ? lock_slots{.limit = limit_} : parse_lock_slots(entry->value());
    std::set<std::string> alive;
    for (const auto& each : seen.entries)
      alive.insert(each.session());
    if (slots)
      slots->keep_only(alive);
    return slots;
  }

  // False: somebody else has written since.
  result<bool> write(const lock_slots& slots, const KvEntry* before) const {
    const auto index = before == nullptr ? 0 : before->modify_index();
    const auto done = change(
        *client_, "PUT", key(),
        {{"cas", std::to_string(index)}, {"flags", std::to_string(slots_flags)}}, to_json(slots));
    return done ? done : while_it("update lock", done.error());
  }

  const api_client* client_;
  std::string folder_;  // with a slash at its end
  std::int64_t limit_;
};

}  // namespace

std::unique_ptr<lock_claim> claim_alone(const api_client& client, const std::string& prefix) {
  return std::make_unique<lone_claim>(client, prefix);
}

std::unique_ptr<lock_claim> claim_slot(const api_client& client, const std::string& prefix,
                                       std::int64_t limit) {
  return std::make_unique<slot_claim>(client, prefix, limit);
}

}  // namespace troupe::gateway::cli
