// When this node's services and checks are compared with the catalog, when changes are sent, and
// when the catalog is watched for what others change there. A pure object. It never knows what is
// compared: catalog_diff does.
//
// One turn: feed it an input, then take_output(); reading the catalog ends with on_catalog(),
// sending with on_sent(). The two never overlap: what is read while a change is on its way may be
// older or newer than it. A watch is a blocking query beside both, which ends with on_watched() or
// on_unwatched().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <random>

#include "messages/limits/registry.hpp"

namespace troupe::actors {

struct anti_entropy_options {
  std::chrono::nanoseconds interval = messages::limits::anti_entropy_interval;
  // Doubles with each failure in a row.
  std::chrono::nanoseconds retry_min = messages::limits::anti_entropy_retry_min;
  std::chrono::nanoseconds retry_max = messages::limits::anti_entropy_retry_max;
  // So many comparisons may follow news at once; then there is one more with each interval, however
  // often somebody else changes this node's rows.
  int prompt_comparisons_max = 10;
  // A watch that ends at once is begun again at once so many times in a row, then after a pause: in
  // a busy catalog there is always something new.
  int prompt_watches_max = 5;
  std::chrono::nanoseconds watch_pause = std::chrono::seconds{1};
};

// Full comparisons come less often in larger clusters, so that the servers' load grows with the
// logarithm of the number of nodes: 1 up to 128 of them, one more for each doubling.
int anti_entropy_scale(std::size_t nodes);

// At most one of the first two is set.
struct anti_entropy_duties {
  bool read_catalog = false;
  bool send_changes = false;
  bool watch_catalog = false;
  bool retry_denied = false;  // with send_changes: include what ACLs denied
};

enum class send_outcome : std::uint8_t {
  done,     // all commands were applied, or refused for what they are
  refused,  // one does not fit the catalog, which is not as it was when it was read
  failed,   // one may not have reached it
};

class anti_entropy_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // The first comparison is due at once.
  anti_entropy_core(anti_entropy_options options, std::mt19937_64& random, time_point now);

  // -- inputs --------------------------------------------------------------

  // A service or check changed: it is sent with the next turn; while something is under way, after
  // that, all changes together.
  void on_local_change();
  // A local change depends on what the catalog has, so it is read first.
  void compare_before_sending();
  // The catalog was read and compared, or could not be.
  void on_catalog(bool read, std::size_t nodes, time_point now);
  void on_sent(send_outcome outcome, time_point now);
  // Before the failure is reported: its cause was that there is no leader. The backoff stays short,
  // because nothing announces the next leader, and the router has already held the request.
  void on_no_leader();
  // ACLs denied a service or check. It is retried with backoff, and without a comparison: that
  // would also resend every row that the agent may not read.
  void on_denied(std::size_t nodes, time_point now);
  // Everything is compared and retried at once.
  void on_tokens_changed();
  // The watch has an answer. `news`: somebody else changed what the catalog has of this node.
  void on_watched(bool news, std::size_t nodes, time_point now);
  // It failed: no server can be asked. Once one can, all is compared.
  void on_unwatched(time_point now);

  // -- output --------------------------------------------------------------

  [[nodiscard]] anti_entropy_duties take_output(time_point now);
  // take_output() has something then; max(): not before the next input.
  time_point next_deadline() const;
  // Of what was tried last: there is a way to the catalog.
  bool reaches_catalog() const { return failures_ == 0; }

 private:
  enum class phase : std::uint8_t { idle, reading, sending };

  void compare_soon(time_point now);
  time_point next_try(int& tries, time_point now);
  std::chrono::nanoseconds staggered(std::chrono::nanoseconds base);

  anti_entropy_options options_;
  std::mt19937_64* random_;
  phase phase_ = phase::idle;
  time_point full_due_;
  time_point changes_due_ = time_point::max();
  bool changed_ = false;
  int failures_ = 0;  // in a row
  int refusals_ = 0;  // in a row
  int denials_ = 0;   // in a row
  time_point denied_due_ = time_point::max();
  time_point last_retry_ = time_point::min();  // of what was denied
  bool tokens_changed_ = false;
  bool compares_first_ = false;
  // The last comparison that followed news would have been due then, had there been one an
  // interval.
  time_point last_news_due_;
  bool watching_ = false;
  time_point watch_due_ = time_point::max();  // the first one follows a comparison
  time_point watch_began_;
  int short_watches_ = 0;  // in a row
};

}  // namespace troupe::actors
