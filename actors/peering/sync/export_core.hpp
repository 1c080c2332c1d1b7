// The exporting half of a session. It is told which keys may have changed, reads them when the
// window allows, and sends those whose digest differs from what the peer holds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/peering/sync/comparison_core.hpp"
#include "actors/peering/sync/export_ledger.hpp"
#include "actors/peering/sync/key_queue.hpp"

namespace troupe::actors::peering {

// What is exported to the peer. It does not change during a call of export_core::advance().
class export_source {
 public:
  virtual ~export_source() = default;
  // With shared fields only, and without a digest. A service has only its name.
  virtual std::optional<messages::ImportedInstance> find(std::string_view key) = 0;
  // Skips no exported key, but may return others. A service comes before its instances.
  virtual std::optional<std::string> next_key(std::string_view after) = 0;
  virtual const std::string& trust_domain() const = 0;
};

class export_core {
 public:
  explicit export_core(sync_time now, import_capacity capacity = {})
      : ledger_(capacity), started_(now) {}

  // These may have changed: one item; the items below a prefix, not the prefix itself.
  void touch(std::string key, sync_time now) { queue_.add(std::move(key), now); }
  void touch_range(std::string prefix, sync_time now) { queue_.add_range(std::move(prefix), now); }
  // Those that the peer holds. One that is sent later is read with all its instances.
  std::vector<std::string> service_keys() const { return ledger_.service_keys(); }
  bool holds(std::string_view key) const { return ledger_.held().contains(key); }
  bool has_read_nothing() const { return phase_ == phase::scanning && scanned_.empty(); }

  messages::result<void> receive(const messages::SyncSummary& summary, sync_time now);
  messages::result<void> receive(const messages::SyncAck& ack);

  // Reads at most `keys` keys. True: there is more to do without waiting for the peer.
  messages::result<bool> advance(export_source& source, std::size_t keys, sync_time now);
  std::vector<messages::SyncMessage> take_messages() { return std::exchange(messages_, {}); }

  // The time of the oldest change that the peer has not committed.
  std::optional<sync_time> oldest_change() const;
  std::size_t withheld_count() const { return ledger_.withheld_count(); }
  // What is exported but not sent, and why, as last told to the peer; empty: nothing.
  const std::string& omissions() const { return omissions_; }

 private:
  enum class phase : std::uint8_t { scanning, comparing, catching_up, following };
  struct sent_batch {
    std::size_t bytes = 0;
    sync_time since;  // the oldest change in it
  };
  struct open_batch {
    messages::SyncBatch message;
    std::size_t bytes = 0;
    sync_time since = sync_time::max();
  };

  bool scan(export_source& source, std::size_t keys);
  messages::result<void> compare(const messages::SyncSummary& summary, sync_time now);
  void adopt(const comparison::listing& listed, sync_time now);
  bool send_changes(export_source& source, std::size_t keys, sync_time now);
  std::optional<key_queue::entry> next_to_read(export_source& source, sync_time now);
  void update(export_source& source, const key_queue::entry& changed, open_batch& batch);
  void remove(const std::string& key, open_batch& batch);
  std::optional<messages::ImportedInstance> read(export_source& source, const std::string& key);
  void send(open_batch batch, bool is_drained, sync_time now);

  phase phase_ = phase::scanning;
  export_ledger ledger_;
  key_queue queue_;
  std::string scanned_;
  std::optional<messages::SyncSummary> early_summary_;
  comparison comparison_;
  std::vector<messages::SyncMessage> messages_;
  std::deque<sent_batch> in_flight_;
  std::size_t in_flight_bytes_ = 0;
  sync_time started_;
  std::string omissions_;
};

}  // namespace troupe::actors::peering
