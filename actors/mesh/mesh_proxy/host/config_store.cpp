#include "actors/mesh/mesh_proxy/host/config_store.hpp"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "actors/rpc/results/canonical_bytes.hpp"
#include "actors/rpc/results/digest.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/text/hex.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::int64_t removal_wait_ticks = 3;
constexpr std::int64_t store_delay_ticks = 10;  // to coalesce changes, and after a failure
constexpr auto last_store_tick = std::numeric_limits<std::int64_t>::max();

// Covers what decides who may connect to whom.
std::string policy_digest(const messages::ProxyConfig& config) {
  messages::ProxyConfig policy;
  *policy.mutable_service() = config.service();
  *policy.mutable_intentions() = config.intentions();
  policy.set_default_allow(config.default_allow());
  *policy.mutable_roots() = config.roots();
  *policy.mutable_peers() = config.peers();
  *policy.mutable_mesh() = config.mesh();
  *policy.mutable_mesh_gateway()->mutable_routes() = config.mesh_gateway().routes();
  for (const auto& upstream : config.upstreams()) {
    auto& targets = *policy.add_upstreams()->mutable_targets();
    for (const auto& [id, target] : upstream.targets())
      *targets[id].mutable_peer() = target.peer();
  }
  return sha256_digest_of(canonical_bytes(policy));
}

}  // namespace

std::string registration_digest(const messages::LocalProxy& proxy, const std::string& token) {
  const auto& record = proxy.service();
  return sha256_digest_of(fmt::format("{:?} {} {:?} {:?} {} {}", token, record.kind(),
                                      record.service(), record.address(), record.port(),
                                      canonical_bytes(proxy.registered())));
}

config_store::config_store(host_directory directory,
                           std::function<void(std::function<void()>)> post)
    : directory_(std::move(directory)),
      worker_(side_threads::purpose::disk,
              [post = std::move(post), alive = std::weak_ptr(alive_)](std::function<void()> done) {
                post([alive, done = std::move(done)] {
                  if (!alive.expired())
                    done();
                });
              }) {
  if (const auto files = directory_.files(".config"))
    std::ranges::for_each(*files, std::bind_front(&config_store::load, this));
  else
    log::error("connect: cannot read stored sidecar configurations: {}", files.error().detail);
  if (const auto unfinished = directory_.files(".tmp"))
    std::ranges::for_each(*unfinished, [](const auto& file) { ::unlink(file.c_str()); });
}

config_store::~config_store() {
  worker_.stop();
  ticks_ = last_store_tick;
  while (const auto job = take_job()) {
    if (const auto done = perform(*job); !done)
      log::error("connect: cannot store sidecar configurations: {}", done.error().detail);
  }
}

void config_store::load(const std::filesystem::path& file) {
  const auto bytes = read_file(file);
  const auto body = bytes && bytes->size() > SHA256_DIGEST_LENGTH
                        ? bytes->substr(SHA256_DIGEST_LENGTH)
                        : std::string();
  messages::StoredSidecar stored;
  if (!bytes || !bytes->starts_with(sha256_digest_of(body)) || !stored.ParseFromString(body) ||
      file != file_of(stored.config().service().id())) {
    log::error("connect: discarding the stored sidecar configuration {}: {}", file.string(),
               bytes ? "it is damaged" : bytes.error().detail);
    ::unlink(file.c_str());
    return;
  }
  const auto config = std::make_shared<messages::ProxyConfig>(std::move(*stored.mutable_config()));
  config->set_age(config->age() +
                  std::max<std::int64_t>(1, unix_now_ns() - stored.stored_unix_ns()));
  entries_[config->service().id()] = {policy_digest(*config), stored.registration_digest(), config};
  untaken_.insert(config->service().id());
}

std::filesystem::path config_store::file_of(const std::string& id) const {
  return directory_.path() / (messages::to_hex(sha256_digest_of(id)) + ".config");
}

config_store::config_ptr config_store::take(const std::string& id,
                                            const std::string& registration) {
  if (untaken_.erase(id) == 0)
    return nullptr;
  const auto& config = entries_.at(id).config;
  const char* why = nullptr;
  if (config->has_leaf() && config->leaf().valid_before() < unix_now_ns())
    why = "its certificate has expired";
  else if (entries_.at(id).registration != registration)
    why = "its registration or token has changed";
  else if (::access(directory_.path().c_str(), W_OK) != 0)
    why = "its directory is read-only, so it may lack a deny";
  else
    return config;
  log::warn("connect: discarding the stored configuration of the sidecar {:?}: {}", id, why);
  remove(id);
  return nullptr;
}

void config_store::remove_untaken() {
  for (const auto& id : std::exchange(untaken_, {}))
    remove(id);
}

// Removing a file works on a full disk, and takes one fsync for any number of sidecars.
void config_store::save(const config_ptr& config, const std::string& registration,
                        std::function<void()> may_apply) {
  const auto& id = config->service().id();
  auto& saved = entries_[id];
  const auto before = std::exchange(saved, {policy_digest(*config), registration, config});
  if (before.config && before.policy != saved.policy)
    removals_.insert(id);
  if (before.policy != saved.policy || before.registration != saved.registration)
    writes_[id] = ticks_;
  touch(id);
  run_next();
  if (removals_.contains(id) || (job_ && job_->removed.contains(id)))
    waiters_.emplace(ticks_ + removal_wait_ticks, std::move(may_apply));
  else
    may_apply();
}

void config_store::touch(const std::string& id) {
  if (entries_.contains(id))
    writes_.try_emplace(id, ticks_ + store_delay_ticks);
}

void config_store::remove(const std::string& id) {
  if (entries_.erase(id) == 0)
    return;
  untaken_.erase(id);
  writes_.erase(id);
  removals_.insert(id);
  run_next();
}

void config_store::tick() {
  release_waiters(++ticks_);
  run_next();
}

void config_store::run_next() {
  if (job_ || ticks_ < retry_at_)
    return;
  job_ = take_job();
  if (job_)
    worker_.run([this] { job_->outcome = perform(*job_); }, [this] { finish(); });
}

std::optional<config_store::disk_job> config_store::take_job() {
  if (!removals_.empty())
    return disk_job{.removed = std::exchange(removals_, {})};
  const auto next = std::ranges::min_element(writes_, {}, &decltype(writes_)::value_type::second);
  if (next == writes_.end() || next->second > ticks_)
    return std::nullopt;
  const auto id = writes_.extract(next).key();
  messages::StoredSidecar stored;
  *stored.mutable_config() = *entries_.at(id).config;
  stored.set_registration_digest(entries_.at(id).registration);
  stored.set_stored_unix_ns(unix_now_ns());
  return disk_job{.written = id, .content = stored.SerializeAsString()};
}

messages::result<void> config_store::perform(const disk_job& job) const {
  if (auto made = directory_.create(); !made)
    return made;
  if (!job.removed.empty())
    return remove_files(job.removed);
  auto written =
      storage::write_durably(file_of(job.written), sha256_digest_of(job.content) + job.content);
  // The previous file is outdated. If this fails too, the retry of the write repeats it.
  if (!written)
    std::ignore = remove_files({job.written});
  return exit_if_sync_failed(std::move(written));
}

messages::result<void> config_store::remove_files(const std::set<std::string>& ids) const {
  messages::result<void> removed;
  for (const auto& id : ids) {
    if (const auto file = file_of(id); ::unlink(file.c_str()) != 0 && errno != ENOENT)
      removed = storage::file_failure(errno, "removing", file);
  }
  const auto synced = exit_if_sync_failed(storage::sync_directory(directory_.path()));
  return removed ? synced : removed;
}

void config_store::finish() {
  auto job = *std::exchange(job_, std::nullopt);
  if (!std::exchange(has_failed_, !job.outcome) && !job.outcome)
    log::error("connect: cannot store sidecar configurations; retrying: {}",
               job.outcome.error().detail);
  if (!job.outcome && job.removed.empty()) {
    touch(job.written);
  } else if (!job.outcome) {
    removals_.merge(job.removed);
    retry_at_ = ticks_ + 1;
  }
  if (removals_.empty())
    release_waiters(last_store_tick);
  run_next();
}

void config_store::release_waiters(std::int64_t until) {
  while (!waiters_.empty() && waiters_.begin()->first <= until)
    waiters_.extract(waiters_.begin()).mapped()();
}

}  // namespace troupe::actors::mesh_proxy
