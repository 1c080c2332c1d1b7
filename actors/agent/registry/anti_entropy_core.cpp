#include "actors/agent/registry/anti_entropy_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/runtime/backoff.hpp"

namespace troupe::actors {

namespace {

constexpr std::size_t scale_threshold = 128;

}  // namespace

int anti_entropy_scale(std::size_t nodes) {
  int scale = 1;
  for (std::size_t reach = scale_threshold; reach < nodes && scale < 64; reach *= 2)
    ++scale;
  return scale;
}

anti_entropy_core::anti_entropy_core(anti_entropy_options options, std::mt19937_64& random,
                                     time_point now)
    : options_(options), random_(&random), full_due_(now), last_news_due_(now) {}

// Between once and twice the base.
std::chrono::nanoseconds anti_entropy_core::staggered(std::chrono::nanoseconds base) {
  std::uniform_int_distribution<std::int64_t> stagger(0, base.count());
  return base + std::chrono::nanoseconds{stagger(*random_)};
}

void anti_entropy_core::on_local_change() {
  changed_ = true;
  if (phase_ == phase::idle)
    changes_due_ = time_point::min();
}

void anti_entropy_core::compare_before_sending() {
  // A read in progress will do. Otherwise steady changes would keep anything from being sent.
  if (phase_ != phase::reading)
    compares_first_ = true;
}

void anti_entropy_core::on_catalog(bool read, std::size_t nodes, time_point now) {
  phase_ = phase::idle;
  if (!read) {
    // The comparison finds all changes.
    full_due_ = next_try(failures_, now);
    changes_due_ = time_point::max();
    changed_ = false;
    return;
  }
  failures_ = 0;
  full_due_ = std::min(full_due_, now + staggered(options_.interval * anti_entropy_scale(nodes)));
  changed_ = true;
  changes_due_ = now;
  if (!watching_)
    watch_due_ = std::min(watch_due_, now);
}

void anti_entropy_core::on_sent(send_outcome outcome, time_point now) {
  phase_ = phase::idle;
  // Changes that came meanwhile are tried at once, whatever became of those before.
  changes_due_ = changed_ ? now : time_point::max();
  if (outcome != send_outcome::failed) {
    failures_ = 0;
    if (outcome == send_outcome::done)
      refusals_ = 0;
    else if (refusals_ == 0)
      compare_soon(now);
    // What is refused again, a name that another node still has, is free in a while.
    if (outcome == send_outcome::refused)
      full_due_ = std::min(full_due_, next_try(refusals_, now));
    return;
  }
  changes_due_ = std::min(changes_due_, next_try(failures_, now));
  changed_ = true;
}

void anti_entropy_core::on_no_leader() {
  failures_ = std::min(failures_, 1);
}

void anti_entropy_core::on_denied(std::size_t nodes, time_point now) {
  if (denied_due_ != time_point::max())
    return;
  if (last_retry_ + options_.retry_max < now)
    denials_ = 0;
  // The cause may be that the node or service is missing from the catalog.
  if (denials_ == 0)
    compare_soon(now);
  denied_due_ = now + (next_try(denials_, now) - now) * anti_entropy_scale(nodes);
}

void anti_entropy_core::on_tokens_changed() {
  tokens_changed_ = true;
}

void anti_entropy_core::on_watched(bool news, std::size_t nodes, time_point now) {
  watching_ = false;
  short_watches_ = now - watch_began_ < options_.watch_pause ? short_watches_ + 1 : 0;
  watch_due_ = short_watches_ <= options_.prompt_watches_max
                   ? now
                   : now + staggered(options_.watch_pause * anti_entropy_scale(nodes));
  if (news)
    compare_soon(now);
}

void anti_entropy_core::on_unwatched(time_point now) {
  watching_ = false;
  full_due_ = std::min(full_due_, next_try(failures_, now));
}

void anti_entropy_core::compare_soon(time_point now) {
  const auto at =
      std::max(now, last_news_due_ - options_.prompt_comparisons_max * options_.interval);
  if (full_due_ <= at)
    return;
  full_due_ = at;
  last_news_due_ = std::max(now, last_news_due_) + options_.interval;
}

anti_entropy_core::time_point anti_entropy_core::next_try(int& tries, time_point now) {
  return now +
         backoff{options_.retry_min, options_.retry_max}.unreported_delay(tries++, (*random_)());
}

anti_entropy_duties anti_entropy_core::take_output(time_point now) {
  anti_entropy_duties duties;
  // While this node's own changes are on their way they are what a watch would tell.
  if (watch_due_ <= now && phase_ != phase::sending) {
    watching_ = duties.watch_catalog = true;
    watch_began_ = now;
    watch_due_ = time_point::max();
  }
  if (phase_ != phase::idle)
    return duties;
  if (std::exchange(tokens_changed_, false)) {
    full_due_ = denied_due_ = now;
    denials_ = 0;
  }
  if (std::exchange(compares_first_, false))
    full_due_ = now;
  if (full_due_ <= now) {
    phase_ = phase::reading;
    full_due_ = time_point::max();  // this read may miss a change that is reported while it runs
    duties.read_catalog = true;
  } else if ((changed_ && changes_due_ <= now) || denied_due_ <= now) {
    duties.retry_denied = denied_due_ <= now;
    if (duties.retry_denied) {
      denied_due_ = time_point::max();
      last_retry_ = now;
    }
    phase_ = phase::sending;
    changed_ = false;
    changes_due_ = time_point::max();
    duties.send_changes = true;
  }
  return duties;
}

anti_entropy_core::time_point anti_entropy_core::next_deadline() const {
  switch (phase_) {
    case phase::idle:
      return std::min({full_due_, changes_due_, watch_due_, denied_due_});
    case phase::reading:
      return watch_due_;
    default:
      return time_point::max();
  }
}

}  // namespace troupe::actors
