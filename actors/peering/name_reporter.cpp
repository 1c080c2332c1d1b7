#include "actors/peering/name_reporter.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "storage/peering/name_claims.hpp"
#include "storage/peering/read_peering.hpp"

namespace troupe::actors::peering {

namespace {

constexpr std::chrono::seconds name_report_interval{5};

std::vector<std::string> namesakes_in(const m::PeerNamesakes& found, const std::string& name) {
  std::vector<std::string> datacenters;
  for (const auto& each : found.namesakes()) {
    if (each.name() == name)
      datacenters.push_back(each.datacenter());
  }
  return datacenters;
}

// Until the primary's upgrade is finalized, names are unchecked as in 0.11.0.
bool lacks_name_registry(const m::failure& why) {
  return why.code == m::errc::unknown_request ||
         why.reason == m::error_reason::upgrade_not_finalized;
}

m::result<name_reservation> reservation_by(const m::result<m::PeerNamesakes>& found,
                                           const name_reservation& name) {
  if (!found && !lacks_name_registry(found.error()))
    return m::failure{m::errc::failed, "cannot reserve the peer name in the primary datacenter: " +
                                           m::text_of(found.error())};
  const auto others = found ? namesakes_in(*found, *name) : std::vector<std::string>();
  if (others.empty())
    return name;
  return m::failure{
      m::errc::failed,
      fmt::format(
          "the peer name \"{}\" belongs to datacenter {}, which shares its config entries "
          "with this one: use another name, or delete that peering and remove the name from "
          "all config entries",
          *name, fmt::join(others, ", "))};
}

void log_namesakes(const m::Peering& peering, const m::result<void>& stored) {
  static log_limit limit;
  if (peering.namesakes().empty() || !(stored || limit.may_tell()))
    return;
  log::error("peering: the peer name \"{}\" is also used in datacenter {}; {}", peering.name(),
             peering.namesakes(0),
             stored ? "config entries no longer grant it anything"
                    : "config entries still apply to it: " + m::text_of(stored.error()));
}

}  // namespace

void name_reporter::reserve(const std::string& name, reserve_handler then) {
  const auto row = context_.read([&](const auto& txn) { return storage::read_peering(txn, name); });
  if (!row)
    return then(row.error());
  auto reservation = std::make_shared<const std::string>(name);
  reserved_.emplace_back(reservation);
  if (row->has_value())
    return then(reservation);
  waiting_.push_back({std::move(reservation), std::move(then)});
  begin();
}

void name_reporter::report_soon() {
  is_idle_ = false;
  due_ = {};
}

void name_reporter::advance() {
  if (reserved_.remove_if([](const auto& each) { return each.expired(); }) > 0)
    report_soon();
  if (!is_idle_ && steady_now() >= due_)
    begin();
}

// An outdated report would release the names that it lacks.
void name_reporter::begin() {
  if (std::exchange(is_reporting_, true))
    return;
  is_idle_ = false;
  due_ = steady_now() + name_report_interval;
  asking_ = std::exchange(waiting_, {});
  context_.catch_up([this](const m::result<void>& done) {
    const auto report =
        done ? context_.read([this](const auto& txn) { return read_report(txn); }) : done.error();
    report ? ask(*report) : finish({}, report.error());
  });
}

m::PeerNameReport name_reporter::read_report(const storage::read_transaction& txn) {
  m::PeerNameReport report;
  report.set_datacenter(context_.self.datacenter);
  for (const auto& row : storage::read_peerings(txn)) {
    if (row.state() != m::Peering::DELETING)
      (row.has_peer() ? *report.add_used() : *report.add_pending()) = row.name();
  }
  for (const auto& each : reserved_) {
    if (const auto name = each.lock())
      report.add_wanted(*name);
  }
  return report;
}

// It asks again after a write, which another datacenter's may have preceded.
void name_reporter::ask(const m::PeerNameReport& report) {
  context_.find_namesakes(report, [this, report](const m::result<m::PeerNamesakes>& found) {
    if (!found || found->is_recorded())
      return finish(report, found);
    context_.claim_names(report, [this, report](const m::result<void>& done) {
      if (!done)
        return finish(report, done.error());
      waiting_.splice(waiting_.begin(), asking_);
      is_reporting_ = false;
      waiting_.empty() ? report_soon() : begin();
    });
  });
}

void name_reporter::finish(const m::PeerNameReport& report,
                           const m::result<m::PeerNamesakes>& found) {
  static log_limit limit;
  if (found)
    store(*found);
  else if (found.error().code == m::errc::forbidden && limit.may_tell())
    log::warn(
        "peering: cannot check the peer names: the agent token \"replication\" needs "
        "operator:write");
  is_idle_ = found && due_ != link_time() && report.used().empty() && report.pending().empty() &&
             report.wanted().empty();
  for (const auto& each : std::exchange(asking_, {}))
    each.then(reservation_by(found, each.name));
  is_reporting_ = false;
  if (!waiting_.empty())
    begin();
}

// A mark lasts while local entries have the name: they may lag, or the primary may have been
// restored.
void name_reporter::store(const m::PeerNamesakes& found) {
  const auto changed = context_.read([&](const auto& txn) {
    std::vector<m::Peering> rows;
    for (auto& row : storage::read_peerings(txn)) {
      const auto others = namesakes_in(found, row.name());
      if (std::ranges::equal(others, row.namesakes()) ||
          (others.empty() && storage::is_named_by_entries(txn, row.name())))
        continue;
      row.mutable_namesakes()->Assign(others.begin(), others.end());
      rows.push_back(std::move(row));
    }
    return rows;
  });
  if (!changed)  // the next report tries again
    return;
  for (const auto& row : *changed) {
    m::PeeringWrite write;
    write.set_verb(m::PeeringWrite::SET_NAMESAKES);
    write.mutable_peering()->set_id(row.id());
    *write.mutable_peering()->mutable_namesakes() = row.namesakes();
    context_.propose(std::move(write), std::bind_front(log_namesakes, row));
  }
}

}  // namespace troupe::actors::peering
