#include "storage/consul_snapshot/convert.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/limits.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/hex.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/tar_reader.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/consul_snapshot/record_types.hpp"
#include "storage/consul_snapshot/verify.hpp"
#include "storage/meta.hpp"
#include "storage/state_migration.hpp"

namespace troupe::storage::consul {

using messages::ArchiveFacts;
using messages::result;

namespace {

// Of records in one transaction, whose pages are in memory until it commits.
constexpr std::uint64_t transaction_bytes = std::uint64_t{4} << 20;

result<ArchiveFacts> read_facts(tar_reader& file) {
  const auto text = file.read_whole(archive_words::facts_name);
  if (!text)
    return text.error();
  ArchiveFacts facts;
  if (auto read = messages::from_json(*text, facts, {.ignore_unknown = true}); !read)
    return unreadable_snapshot("meta.json: " + read.error().detail);
  facts.clear_tables();
  return facts;
}

// Its directory is removed at once, so that no secret outlives the process.
result<std::unique_ptr<environment>> open_scratch_state(const std::filesystem::path& parent,
                                                        std::uint64_t source_bytes) {
  constexpr std::uint64_t growth = 24;  // secondary tables, and pages that are half full
  constexpr std::uint64_t smallest_map = std::uint64_t{256} << 20;
  auto folder = (parent / "convert-XXXXXX").string();
  if (::mkdtemp(folder.data()) == nullptr)
    return messages::failure{messages::errc::io, "creating a directory in " + parent.string() +
                                                     ": " + std::strerror(errno)};
  const auto wanted = std::min(source_bytes, messages::limits::state_map_bytes / growth) * growth;
  auto state = environment::open({.path = folder,
                                  .map_bytes = (wanted / smallest_map + 1) * smallest_map,
                                  .sync = durability::process_only,
                                  .tables = state_tables,
                                  .unshared = true});
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  return state;
}

class conversion {
 public:
  conversion(tar_reader& file, ArchiveFacts source, environment& state,
             const conversion_options& options)
      : source_(std::move(source)),
        state_(state),
        options_(options),
        total_(file.left()),
        records_([&file](char* into, std::size_t size) { return file.read(into, size); }, total_) {
    importer_.unix_now_ns = options.unix_now_ns;
    importer_.renamed_from = messages::folded(options.renamed_from);
    importer_.renamed_to = messages::folded(options.datacenter);
  }

  result<void> import_all() {
    const auto header = records_.next();
    if (!header || header->is != value::kind::map)
      return header ? unreadable_snapshot("state.bin has an invalid header")
                    : in_context("the header of state.bin", header.error());
    index_ = std::max(source_.index(), (*header)["LastIndex"].bits);
    if (index_ == 0 || index_ >> 62U != 0)
      return unreadable_snapshot("its index is out of range");
    auto done = in_transaction([this] { return prepare(); });
    while (done && records_.left() > 0)
      done = in_transaction([this] { return import_some(); });
    if (done)
      done = in_transaction([this] { return finish_config_entries(importer_); });
    return done ? in_transaction([this] { return finish_ca(importer_); }) : done;
  }

  result<void> check_datacenter() const {
    const auto found = datacenter();
    const auto& from = importer_.renamed_from;
    const auto& to = importer_.renamed_to;
    if (found.empty() || to.empty() || found == (from.empty() ? to : from))
      return {};
    const auto name = messages::go_quote(found);
    if (!from.empty())
      return messages::failure{
          messages::errc::bad_request,
          fmt::format("the snapshot is of datacenter {}, but -from-datacenter is {}", name,
                      messages::go_quote(from))};
    return messages::failure{
        messages::errc::bad_request,
        fmt::format(
            "the snapshot is of datacenter {0}, but the target is datacenter {1}. To rename "
            "the datacenter, give -from-datacenter={0} to `troupe snapshot restore` and "
            "`troupe migrate verify`",
            name, messages::go_quote(to))};
  }

  conversion_report report() const {
    conversion_report made{source_, datacenter(), {}, {}, {}};
    importer_.warnings.report(made.warnings, made.kinds);
    importer_.blockers.report(made.blockers, made.kinds);
    if (!importer_.renamed_from.empty() && importer_.renamed_from != importer_.renamed_to) {
      made.warnings.push_back(fmt::format(
          "the nodes move from datacenter {} to {}. ACL policies and identities, prepared queries "
          "and config entries that name a datacenter are unchanged: review them",
          messages::go_quote(importer_.renamed_from), messages::go_quote(importer_.renamed_to)));
      made.kinds[made.warnings.back()] = loss_kind::none;
    }
    for (const auto& [type, totals] : totals_) {
      *made.source.add_tables() = totals;
      made.source.mutable_tables()->rbegin()->set_name(record_type_name(type));
    }
    return made;
  }

 private:
  std::string datacenter() const {
    const auto& all = importer_.datacenters;
    const auto most =
        std::ranges::max_element(all, {}, [](const auto& each) { return each.second; });
    return most == all.end() ? std::string() : most->first;
  }

  static messages::failure in_context(const std::string& where, const messages::failure& why) {
    return why.reason == messages::error_reason::unreadable_snapshot
               ? why
               : unreadable_snapshot(where + ": " + why.detail);
  }

  result<void> in_transaction(const std::function<result<void>()>& work) {
    auto txn = write_transaction::open(state_);
    if (!txn)
      return txn.error();
    change_set unwatched;
    unwatched.touch_everything();
    apply_context batch(*txn, unwatched, false);
    batch.start(index_, false, 0);
    importer_.batch = &batch;
    auto done = work();
    importer_.batch = nullptr;
    if (!done)
      return done;
    batch.finish();
    write_applied(*txn, {{index_}, {source_.term()}});
    done = txn->commit();
    return done && options_.may_go_on ? options_.may_go_on() : done;
  }

  // As a new state, whose derived tables are complete from the start.
  result<void> prepare() {
    auto& txn = importer_.txn();
    migrate(txn);
    count_catalog(txn);
    txn.put<config_link_table>(config_link_table::complete(), {});
    // Without this row it would count as a state of 0.10.0, whose agents need no token.
    txn.put<node_trust_table>(node_trust_table::current, {});
    txn.put<index_table>(index_names::converted, index_);
    return {};
  }

  result<void> import_some() {
    const auto began = records_.left();
    while (records_.left() > 0 && began - records_.left() < transaction_bytes) {
      const auto before = records_.left();
      const auto type = records_.next_byte();
      if (!type)
        return type.error();
      auto& totals = totals_[*type];
      totals.set_count(totals.count() + 1);
      if (auto imported = import_record(importer_, *type, records_); !imported)
        return in_context(fmt::format("{} record {}", record_type_name(*type), totals.count()),
                          imported.error());
      totals.set_size(totals.size() + before - records_.left());
    }
    const auto tenths = static_cast<int>(10 * (total_ - records_.left()) / total_);
    if (options_.on_progress && std::exchange(tenths_, tenths) < tenths)
      options_.on_progress(10 * tenths);
    return {};
  }

  ArchiveFacts source_;
  environment& state_;
  const conversion_options& options_;
  std::uint64_t total_;
  decoder records_;
  importer importer_;
  std::uint64_t index_ = 0;
  std::map<std::uint8_t, messages::ArchivedTable> totals_;
  int tenths_ = 0;
};

}  // namespace

bool is_snapshot(const std::filesystem::path& file) {
  const auto opened = tar_reader::open(file);
  const auto facts = opened ? read_facts(**opened) : opened.error();
  return facts && facts->format().empty();
}

result<ArchiveFacts> verify_any_archive(const std::filesystem::path& file) {
  const auto opened = tar_reader::open(file);
  auto facts = opened ? read_facts(**opened) : opened.error();
  if (!facts || !facts->format().empty())
    return verify_archive(file);
  auto& archive = **opened;
  auto done = archive.begin(archive_words::state_name);
  for (std::string piece(std::size_t{64} << 10, '\0'); done && archive.left() > 0;)
    done = archive.read(piece.data(), std::min<std::uint64_t>(piece.size(), archive.left()));
  if (done)
    done = archive.end(archive_words::state_name);
  if (done)
    done = archive.verify();
  return done ? facts : done.error();
}

result<conversion_report> convert(const std::filesystem::path& file, int descriptor,
                                  const conversion_options& options) {
  const auto opened = tar_reader::open(file);
  auto facts = opened ? read_facts(**opened) : opened.error();
  if (!facts)
    return facts.error();
  if (facts->version() != 1)
    return unreadable_snapshot(fmt::format("unsupported snapshot version {}", facts->version()));
  auto& archive = **opened;
  if (auto begun = archive.begin(archive_words::state_name); !begun)
    return begun.error();
  const auto state = open_scratch_state(options.scratch, archive.left());
  if (!state)
    return state.error();
  conversion work(archive, *std::move(facts), **state, options);
  auto done = work.import_all();
  if (done)
    done = archive.end(archive_words::state_name);
  if (done)
    done = archive.verify();
  if (done)
    done = work.check_datacenter();
  const auto rows = done ? read_transaction::open(**state) : done.error();
  if (!rows)
    return rows.error();
  const auto written = write_archive(*rows, descriptor, options.unix_now_ns, options.may_go_on,
                                     messages::folded(options.datacenter));
  if (!written)
    return written.error();
  return work.report();
}

std::string flag_to_accept(const std::string& blocker) {
  if (blocker.starts_with('~'))  // stands for findings that are not listed
    return "-allow-incomplete";
  const auto digest = sha256(blocker);
  return "-accept-loss=" + messages::to_hex(std::string(digest.begin(), digest.begin() + 4));
}

result<void> check_losses(const conversion_report& report,
                          const std::vector<std::string>& accepted) {
  std::string losses;
  for (const auto& blocker : report.blockers) {
    const auto flag = flag_to_accept(blocker);
    const auto accepts = [&](const std::string& id) {
      return id == "all" || flag == "-accept-loss=" + id;
    };
    if (std::ranges::none_of(accepted, accepts))
      losses += fmt::format("  {}: {}\n", flag, blocker);
  }
  if (losses.empty())
    return {};
  return messages::failure{
      messages::errc::failed,
      fmt::format("nothing was restored, because parts of this Consul snapshot that affect "
                  "access or certificates cannot be imported:\n{}To accept a loss, give its "
                  "flag to `troupe snapshot restore`; -allow-incomplete accepts all",
                  losses)};
}

}  // namespace troupe::storage::consul
