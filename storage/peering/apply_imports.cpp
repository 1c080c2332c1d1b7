#include "storage/peering/apply_imports.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/peering/limits.hpp"
#include "storage/catalog/virtual_ips.hpp"
#include "storage/peering/imported_row.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::storage {

using messages::ImportedInstance;

namespace {

// Where an instance is stored, and what it counts for.
struct import_place {
  std::string service;
  std::string node;
  std::string id;
  bool is_proxy = false;
  std::size_t bytes = 0;
};

import_place place_of_import(const ImportedInstance& row) {
  return {row.service(), row.instance().node().node(), row.instance().service().id(),
          is_imported_proxy(row), row.ByteSizeLong()};
}

// The rows of one peering.
class import_writer {
 public:
  import_writer(apply_context& batch, const messages::Peering& peering)
      : batch_(batch), txn_(batch.txn()), id_(peering.id()), peer_(peering.name()) {}

  void put_instance(const ImportedInstance& row) {
    const auto place = place_of_import(row);
    txn_.put<imported_instance_table>(key_of(place), row);
    txn_.put<import_index_table>(node_key_of(place), key_of(place));
    if (!place.is_proxy)
      return;
    txn_.put<import_index_table>(proxy_key_of(place), key_of(place));
    give_imported_address(batch_, id_, place.service);
  }

  void erase_instance(const import_place& place) {
    txn_.erase<imported_instance_table>(key_of(place));
    txn_.erase<import_index_table>(node_key_of(place));
    if (place.is_proxy)
      txn_.erase<import_index_table>(proxy_key_of(place));
  }

  void erase_name(const std::string& service) {
    txn_.erase<imported_service_table>(imported_service_table::key(id_, service));
    free_imported_address(batch_, id_, service);
    batch_.drop_index(index_names::imported(peer_, service));
    batch_.drop_index(index_names::imported_proxies(peer_, service));
  }

  void put_counts(const import_counts& counts) {
    const auto key = import_index_table::counts_of(id_);
    if (counts.services == 0)
      txn_.erase<import_index_table>(key);
    else
      txn_.put<import_index_table>(key, number_key(counts.services) + number_key(counts.instances) +
                                            number_key(counts.bytes));
  }

  void announce(const std::string& service, bool is_proxy, bool in_listing) {
    batch_.bump(is_proxy ? index_names::imported_proxies(peer_, service)
                         : index_names::imported(peer_, service));
    batch_.touch(is_proxy ? topics::imported_proxies(peer_, service)
                          : topics::imported(peer_, service));
    batch_.bump(index_names::imports(peer_));
    batch_.touch(topics::imports(peer_));
    if (!in_listing)
      return;
    batch_.bump(index_names::import_listing(peer_));
    batch_.touch(topics::import_listing(peer_));
  }

 private:
  std::string key_of(const import_place& at) const {
    return imported_instance_table::key(id_, at.service, at.node, at.id);
  }
  std::string node_key_of(const import_place& at) const {
    return import_index_table::on_node(id_, at.node) +
           composite_key({folded(at.id), folded(at.service)});
  }
  std::string proxy_key_of(const import_place& at) const {
    return import_index_table::proxies_of(id_, at.service) +
           composite_key({folded(at.node), folded(at.id)});
  }

  apply_context& batch_;
  write_transaction& txn_;
  const std::string& id_;
  const std::string& peer_;
};

// The net effect of a command, found before the first write.
class import_plan {
 public:
  import_plan(apply_context& batch, const messages::Peering& peering)
      : batch_(batch),
        txn_(batch.txn()),
        peering_(peering),
        counts_(read_import_counts(txn_, peering.id())) {}

  // Why the changes are refused; empty: they are not.
  std::string take(messages::ImportChanges& changes) {
    for (const auto& service : changes.removed_services())
      remove_service(service);
    for (const auto& service : changes.added_services()) {
      if (auto why = check_imported_name(service); !why.empty())
        return why;
      names_[folded(service)] = service;
    }
    for (const auto& key : changes.removed())
      instance_at(key.service(), key.node(), key.id()).now = nullptr;
    for (auto& row : *changes.mutable_changed()) {
      if (auto why = check_imported_row(row, peering_); !why.empty())
        return why;
      if (!is_exported(row.service()))
        return "the peer sent an instance of " + messages::go_quote(row.service()) +
               ", which it does not export";
      adopt_imported_row(row, peering_.name());
      const auto& instance = row.instance();
      instance_at(row.service(), instance.node().node(), instance.service().id()).now = &row;
    }
    count();
    return check_counts();
  }

  void write() {
    import_writer out(batch_, peering_);
    for (const auto& [key, change] : instances_)
      write_instance(out, change);
    for (const auto& [service, spelling] : names_) {
      if (stored_name(service) == spelling)
        continue;
      announce_imported_names(batch_);
      if (spelling) {
        batch_.txn().put<imported_service_table>(name_key(service), *spelling);
      } else {
        out.erase_name(service);
        batch_.bump(index_names::import_extinction(peering_.name()));
      }
    }
    out.put_counts(counts_);
  }

 private:
  struct instance_change {
    std::optional<import_place> before;
    ImportedInstance* now = nullptr;  // null: removed
    import_difference differs;
    bool has_other_digest = false;
  };

  std::string name_key(const std::string& service) const {
    return imported_service_table::key(peering_.id(), service);
  }
  std::optional<std::string> stored_name(const std::string& service) const {
    return txn_.get<imported_service_table>(name_key(service));
  }
  bool is_exported(const std::string& service) const {
    const auto planned = names_.find(folded(service));
    return (planned == names_.end() ? stored_name(service) : planned->second).has_value();
  }

  instance_change& instance_at(const std::string& service, const std::string& node,
                               const std::string& id) {
    return instances_[imported_instance_table::key(peering_.id(), service, node, id)];
  }

  void remove_service(const std::string& service) {
    if (!names_.try_emplace(folded(service)).second)
      return;
    const auto prefix = imported_instance_table::of_service(peering_.id(), service);
    for (auto rows = txn_.scan<imported_instance_table>(prefix); rows.next();)
      instances_.try_emplace(std::string(rows.key()));
  }

  void count() {
    for (const auto& [service, spelling] : names_) {
      counts_.services += spelling ? 1U : 0U;
      counts_.services -= stored_name(service) ? 1U : 0U;
    }
    for (auto& [key, change] : instances_) {
      const auto before = txn_.get<imported_instance_table>(key);
      if (before)
        change.before = place_of_import(*before);
      if (change.now != nullptr) {
        change.differs =
            set_imported_indexes(*change.now->mutable_instance(),
                                 before ? &before->instance() : nullptr, batch_.log_index());
        change.has_other_digest = before && before->digest() != change.now->digest();
        if (!change.differs.in_anything && !change.has_other_digest)
          continue;
        ++counts_.instances;
        counts_.bytes += change.now->ByteSizeLong();
      }
      if (change.before) {
        --counts_.instances;
        counts_.bytes -= change.before->bytes;
      }
    }
  }

  std::string check_counts() const {
    using messages::peering::imported_bytes_max;
    using messages::peering::imported_instances_max;
    using messages::peering::imported_services_max;
    if (counts_.services > imported_services_max) {
      messages::limit_reached<"imported_services_max">();
      return fmt::format("the peer exports more than {} services", imported_services_max);
    }
    if (counts_.instances > imported_instances_max) {
      messages::limit_reached<"imported_instances_max">();
      return fmt::format("the peer exports more than {} instances", imported_instances_max);
    }
    if (counts_.bytes > imported_bytes_max) {
      messages::limit_reached<"imported_bytes_max">();
      return fmt::format("the peer exports more than {} bytes", imported_bytes_max);
    }
    return {};
  }

  static void write_instance(import_writer& out, const instance_change& change) {
    const auto& before = change.before;
    const bool is_proxy = change.now != nullptr && is_imported_proxy(*change.now);
    if (before && (change.now == nullptr || before->is_proxy != is_proxy)) {
      out.erase_instance(*before);
      out.announce(before->service, before->is_proxy, true);
    }
    if (change.now == nullptr)
      return;
    if (change.differs.in_anything || change.has_other_digest)
      out.put_instance(*change.now);
    if (change.differs.in_anything)
      out.announce(change.now->service(), is_proxy, change.differs.in_listing);
  }

  apply_context& batch_;
  const transaction& txn_;
  const messages::Peering& peering_;
  import_counts counts_;
  std::map<std::string, std::optional<std::string>> names_;  // by folded name; unset: removed
  std::map<std::string, instance_change> instances_;         // by key
};

}  // namespace

messages::CommandResult apply_imports(apply_context& batch, const messages::Peering& peering,
                                      messages::ImportChanges& changes) {
  import_plan plan(batch, peering);
  if (auto why = plan.take(changes); !why.empty())
    return refused(std::move(why));
  plan.write();
  return done();
}

bool purge_imports(apply_context& batch, const messages::Peering& peering, std::size_t rows_max) {
  const auto& txn = batch.txn();
  const auto prefix = imported_instance_table::of_peering(peering.id());
  std::vector<import_place> instances;
  for (auto rows = txn.scan<imported_instance_table>(prefix);
       instances.size() < rows_max && rows.next();)
    instances.push_back(place_of_import(rows.value()));
  std::vector<std::string> names;
  for (auto rows = txn.scan<imported_service_table>(prefix);
       instances.size() + names.size() < rows_max && rows.next();)
    names.push_back(rows.value());

  import_writer out(batch, peering);
  auto counts = read_import_counts(txn, peering.id());
  for (const auto& place : instances) {
    out.erase_instance(place);
    --counts.instances;
    counts.bytes -= place.bytes;
  }
  for (const auto& name : names)
    out.erase_name(name);
  counts.services -= names.size();
  out.put_counts(counts);
  if (txn.scan<imported_service_table>(prefix).next())
    return false;
  batch.drop_index(index_names::imports(peering.name()));
  batch.drop_index(index_names::import_listing(peering.name()));
  batch.drop_index(index_names::import_extinction(peering.name()));
  return true;
}

void announce_imported_names(apply_context& batch) {
  batch.bump(index_names::imported_names);
  batch.touch(topics::imported_names);
}

}  // namespace troupe::storage
