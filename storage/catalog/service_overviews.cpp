#include "storage/catalog/service_overviews.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/entity_indexes.hpp"
#include "storage/catalog/instance_overviews.hpp"
#include "storage/catalog/read_overview.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::storage {

using messages::NodeService;
using messages::ServiceOverview;

namespace {

constexpr const char* external_source_meta = "external-source";
// To copy a service's row and to write it out takes as long as to look at so many.
constexpr std::size_t rows_a_service = 4;
// Matching so many cached sidecars is charged as one row.
constexpr std::size_t sidecars_a_row = 16;

// Hashes keep what is cached for each instance small. A collision would only miscount.
std::size_t identity_hash(std::string_view node, std::string_view id = {}) {
  return std::hash<std::string>()(service_table::key(node, id));
}

struct counted_instance {
  std::size_t identity;
  bool is_failing;
};
using counted_instances = std::vector<counted_instance>;  // sorted by identity

struct counted_proxy {
  std::size_t node;
  std::size_t instance;  // the identity that its DestinationServiceID names
  check_tally own;
};

// The proxies of one name for one destination.
struct counted_proxies {
  check_tally own;
  std::map<std::string, check_tally> of_nodes;  // by folded name
  bool are_transparent = true;
  std::vector<counted_proxy> each;
};

struct counted_service {
  std::string name;  // folded
  std::uint64_t index = 0;
  std::vector<ServiceOverview> rows;  // several where names differ in nothing but letter case
  std::map<std::string, counted_proxies> destinations;  // what its proxies stand for
  std::map<std::string, counted_instances> instances;   // without proxies and gateways
};
using counted_services = std::vector<std::shared_ptr<const counted_service>>;

const counted_service* find_counted(const counted_services& services, std::string_view name) {
  const auto key = folded(name);
  const auto found = std::ranges::lower_bound(services, key, {}, &counted_service::name);
  return found != services.end() && (*found)->name == key ? found->get() : nullptr;
}

// A proxy is a sidecar if it names an instance of its destination on its own node.
template <class Visit>
void for_each_sidecar(const counted_services& services, const std::string& destination,
                      const counted_proxies& proxies, Visit visit) {
  const auto* service = find_counted(services, destination);
  if (service == nullptr || !service->instances.contains(destination))
    return;
  const auto& instances = service->instances.at(destination);
  for (const auto& proxy : proxies.each) {
    const auto found =
        std::ranges::lower_bound(instances, proxy.instance, {}, &counted_instance::identity);
    if (found != instances.end() && found->identity == proxy.instance)
      visit(proxy, *found);
  }
}

void add_check_counts(const check_tally& tally, ServiceOverview& row) {
  row.set_checks_passing(row.checks_passing() + tally.passing);
  row.set_checks_warning(row.checks_warning() + tally.warning);
  row.set_checks_critical(row.checks_critical() + tally.critical);
}

// One row while its instances are gone through.
struct row_under_way {
  ServiceOverview row;
  std::set<std::string> tags;
  std::set<std::string> sources;
  std::set<std::string> nodes;  // whose own checks are counted

  void add(const NodeService& instance) {
    row.set_kind(instance.kind());
    row.add_nodes(instance.node());
    row.set_instance_count(row.instance_count() + 1);
    row.set_connect_native(row.connect_native() || instance.connect().native());
    tags.insert(instance.tags().begin(), instance.tags().end());
    const auto source = instance.meta().find(external_source_meta);
    if (source != instance.meta().end() && !source->second.empty())
      sources.insert(source->second);
  }
  void add(const check_tally& tally) { add_check_counts(tally, row); }
  ServiceOverview finish(const std::string& name, const std::string& datacenter) {
    row.set_name(name);
    row.set_datacenter(datacenter);
    row.mutable_tags()->Assign(tags.begin(), tags.end());
    row.mutable_external_sources()->Assign(sources.begin(), sources.end());
    std::sort(row.mutable_nodes()->begin(), row.mutable_nodes()->end());
    return std::move(row);
  }
};

// The instances of one folded name.
class service_under_way {
 public:
  void add(const NodeService& instance, const check_tally& own, const check_tally& of_node) {
    auto& row = rows_[instance.service()];
    row.add(instance);
    row.add(own);
    if (row.nodes.insert(folded(instance.node())).second)
      row.add(of_node);
    if (own.critical + of_node.critical > 0)
      row.row.set_failing_count(row.row.failing_count() + 1);
    auto whole = own;
    whole += of_node;

    if (instance.kind() == "connect-proxy")
      count_proxy(instance, own, of_node);
    else if (instance.kind().empty())
      counted_.instances[instance.service()].push_back(
          {identity_hash(instance.node(), instance.id()), whole.critical > 0});
  }

  counted_service finish(std::string_view name, std::uint64_t index,
                         const std::string& datacenter) {
    counted_.name = name;
    counted_.index = index;
    for (auto& [exact, instances] : counted_.instances)
      std::ranges::sort(instances, {}, &counted_instance::identity);
    for (auto& [exact, row] : rows_)
      counted_.rows.push_back(row.finish(exact, datacenter));
    return std::move(counted_);
  }

 private:
  void count_proxy(const NodeService& proxy, const check_tally& own, const check_tally& of_node) {
    const auto& destination = proxy.proxy().destination_service_name();
    auto& proxies = counted_.destinations[destination];
    if (destination != proxy.service()) {  // else its row has them already
      proxies.own += own;
      proxies.each.push_back({identity_hash(proxy.node()),
                              identity_hash(proxy.node(), proxy.proxy().destination_service_id()),
                              own});
    }
    proxies.of_nodes[folded(proxy.node())] = of_node;
    proxies.are_transparent = proxies.are_transparent && proxy.proxy().mode() == "transparent";
  }

  counted_service counted_;
  std::map<std::string, row_under_way> rows_;
};

class service_counter {
 public:
  service_counter(const read_transaction& txn, const instance_choice& wanted)
      : txn_(txn), wanted_(wanted), datacenter_(own_datacenter(txn)) {}

  // What has the same index as `before` is taken from there. In the order of folded names.
  counted_services count_all(const counted_services& before) {
    counted_services all;
    all.reserve(before.size());
    auto known = before.begin();
    const auto start = index_names::service("");
    for (auto rows = txn_.scan<index_table>(start); rows.next();) {
      const auto name = rows.key().substr(start.size());
      const auto index = rows.value();
      while (known != before.end() && (*known)->name < name)
        ++known;
      if (known != before.end() && (*known)->name == name && (*known)->index == index)
        all.push_back(*known);
      else
        all.push_back(std::make_shared<const counted_service>(count(name, index)));
    }
    return all;
  }

  counted_service count(std::string_view name, std::uint64_t index) {
    service_under_way service;
    const auto prefix = service_by_name_table::of_name(name);
    for (auto keys = txn_.scan<service_by_name_table>(prefix); keys.next();) {
      const auto instance = txn_.get<service_table>(keys.key().substr(prefix.size()));
      if (instance && (!wanted_ || wanted_(whole_instance(txn_, *instance))))
        add_to(service, *instance);
    }
    return service.finish(name, index, datacenter_);
  }

 private:
  void add_to(service_under_way& service, const NodeService& instance) const {
    const auto node = read_node_counts(txn_, instance.node());
    check_tally own;
    if (node.warning() + node.critical() == 0) {  // as usual, and then no check has to be decoded
      using by_instance = check_by_instance_table;
      for (auto keys =
               txn_.scan<by_instance>(by_instance::of_instance(instance.node(), instance.id()));
           keys.next();)
        ++own.passing;
    } else {
      for (const auto& check : checks_of_instance(txn_, instance.node(), instance.id()))
        own.add(check.status());
    }
    service.add(instance, own, {node.own_passing(), node.own_warning(), node.own_critical()});
  }

  const read_transaction& txn_;
  const instance_choice& wanted_;
  std::string datacenter_;
};

struct visible_services {
  counted_services services;
  std::uint64_t hidden_index = 0;  // of the last change to a service with a hidden row
};

// Only partly visible services are counted again.
visible_services visible_part(const read_transaction& txn, const counted_services& all,
                              const instance_filter& is_visible) {
  const instance_choice wanted = [&](const messages::CheckServiceNode& instance) {
    return is_visible(instance.node().node(), instance.service().service());
  };
  service_counter counter(txn, wanted);
  visible_services part;
  for (const auto& service : all) {
    bool shows_any = false;
    bool hides_any = false;
    for (const auto& row : service->rows) {
      const auto shown = std::ranges::count_if(
          row.nodes(), [&](const auto& node) { return is_visible(node, row.name()); });
      shows_any = shows_any || shown > 0;
      hides_any = hides_any || shown < row.nodes_size();
      // A hidden proxy may have been the last visible one of its destination.
      if (shown == 0 || (hides_any && !service->destinations.empty()))
        part.hidden_index = std::max(part.hidden_index, service->index);
    }
    if (!hides_any)
      part.services.push_back(service);
    else if (shows_any)
      part.services.push_back(
          std::make_shared<const counted_service>(counter.count(service->name, service->index)));
  }
  return part;
}

// As Consul counts proxies and gateways. The web UI asks for FailingCount, and gets sidecars merged
// into their instances instead.
bool includes_mesh(const messages::ServicesOverviewQuery& query) {
  return !query.with_failing_count();
}

// Whether the rows with a larger index are all that is new since then: no service or destination
// went, no gateway's services changed, and no earlier state came back.
bool tells_all_since(const read_transaction& txn, const messages::ServicesOverviewQuery& query,
                     std::uint64_t catalog_at) {
  const auto since = query.options().min_index();
  const auto links_at = gateway_links_index(txn);
  return since != 0 && since <= std::max(catalog_at, links_at) && restored_index(txn) <= since &&
         largest_index(txn, {index_names::service_extinction}) <= since &&
         entity_index(txn, index_names::connect_extinction) <= since &&
         (!includes_mesh(query) || links_at <= since);
}

using proxy_groups = std::vector<const counted_proxies*>;

void add_sidecars(const counted_services& services, const proxy_groups& groups,
                  ServiceOverview& row) {
  std::set<std::size_t> failing;  // only because of a sidecar
  for (const auto* proxies : groups) {
    for_each_sidecar(services, row.name(), *proxies,
                     [&](const auto& sidecar, const auto& instance) {
                       add_check_counts(sidecar.own, row);
                       if (sidecar.own.critical > 0 && !instance.is_failing)
                         failing.insert(instance.identity);
                     });
  }
  row.set_failing_count(row.failing_count() + static_cast<int>(failing.size()));
}

bool has_only_sidecars(const counted_services& services, const counted_service& service) {
  int others = 0;
  for (const auto& row : service.rows)
    others += row.instance_count();
  for (const auto& [destination, proxies] : service.destinations)
    for_each_sidecar(services, destination, proxies, [&](const auto&, const auto&) { --others; });
  return others == 0;
}

// Its proxies may have become sidecars, or have stopped being sidecars.
bool has_changed_destination(const counted_services& services, const counted_service& service,
                             std::uint64_t since) {
  return std::ranges::any_of(service.destinations, [&](const auto& each) {
    const auto* destination = find_counted(services, each.first);
    return destination != nullptr && destination->index > since;
  });
}

// Null for a service of sidecars. A list of changes withdraws its row by one without instances.
ServiceOverview* add_overview(const ServiceOverview& row, bool is_of_sidecars,
                              messages::ServicesOverview& out) {
  if (!is_of_sidecars)
    return &(*out.add_services() = row);
  if (out.changed_since() != 0) {
    auto& withdrawn = *out.add_services();
    withdrawn.set_name(row.name());
    withdrawn.set_kind(row.kind());
  }
  return nullptr;
}

void add_proxies(const counted_services& services, const proxy_groups& groups,
                 const messages::ServicesOverviewQuery& query, ServiceOverview& row) {
  row.set_connected_with_proxy(true);
  if (!includes_mesh(query))
    return add_sidecars(services, groups, row);
  row.set_transparent_proxy(
      std::ranges::all_of(groups, [](const auto* each) { return each->are_transparent; }));
  std::set<std::string> counted_nodes;
  for (const auto& node : row.nodes())
    counted_nodes.insert(folded(node));
  for (const auto* proxies : groups) {
    add_check_counts(proxies->own, row);
    for (const auto& [node, tally] : proxies->of_nodes) {
      if (counted_nodes.insert(node).second)
        add_check_counts(tally, row);
    }
  }
}

// Those that changed after out.changed_since(). If that is 0, `txn` may be null.
void add_rows(const read_transaction* txn, const counted_services& services,
              const messages::ServicesOverviewQuery& query, messages::ServicesOverview& out) {
  const auto since = out.changed_since();
  const auto has_mesh_news = [&](std::string_view service) {
    return txn == nullptr || since == 0 ||
           txn->get<index_table>(index_names::connect(service)).value_or(0) > since;
  };
  std::map<std::string_view, proxy_groups> by_destination;
  for (const auto& service : services) {
    for (const auto& [destination, proxies] : service->destinations)
      by_destination[destination].push_back(&proxies);
  }
  for (const auto& service : services) {
    const bool has_changed =
        service->index > since ||
        (!includes_mesh(query) && has_changed_destination(services, *service, since));
    for (const auto& row : service->rows) {
      const auto proxies = by_destination.extract(row.name());
      const bool is_in_mesh = !proxies.empty() || row.connect_native();
      if (!has_changed && !(is_in_mesh && has_mesh_news(row.name())))
        continue;
      auto* shown =
          add_overview(row, !includes_mesh(query) && has_only_sidecars(services, *service), out);
      if (shown == nullptr)
        continue;
      if (!proxies.empty())
        add_proxies(services, proxies.mapped(), query, *shown);
      if (!query.with_failing_count())
        shown->clear_failing_count();
    }
  }
  for (const auto& [destination, proxies] : by_destination) {  // those without instances
    if (!includes_mesh(query) || destination.empty() || !has_mesh_news(destination))
      continue;
    auto& shown = *out.add_services();
    shown.set_name(std::string(destination));
    add_proxies(services, proxies, query, shown);
  }
  const auto by_name = [](const ServiceOverview& a, const ServiceOverview& b) {
    return a.name() < b.name();
  };
  auto& rows = *out.mutable_services();
  if (!std::is_sorted(rows.begin(), rows.end(), by_name))
    std::sort(rows.begin(), rows.end(), by_name);
}

}  // namespace

struct service_overviews::parts {
  std::uint64_t restored = 0;
  std::uint64_t index = 0;
  counted_services services;
};

service_overviews::service_overviews(std::unique_ptr<const parts> counted)
    : counted_(std::move(counted)) {}
service_overviews::~service_overviews() = default;

std::shared_ptr<const service_overviews> service_overviews::as_of(
    const read_transaction& txn, const std::shared_ptr<const service_overviews>& before) {
  const auto index = overview_index(txn);
  const auto restored = restored_index(txn);
  const bool goes_on = before && before->counted_->restored == restored;
  if (goes_on && before->counted_->index == index)
    return before;
  auto services =
      service_counter(txn, {}).count_all(goes_on ? before->counted_->services : counted_services());
  if (txn.rows_left() == 0 || txn.failed())
    return nullptr;
  return std::shared_ptr<const service_overviews>(new service_overviews(
      std::make_unique<const parts>(parts{restored, index, std::move(services)})));
}

bool service_overviews::is_newer_than(const service_overviews& other) const {
  return std::tie(counted_->restored, counted_->index) >
         std::tie(other.counted_->restored, other.counted_->index);
}

std::uint64_t service_overviews::read(const read_transaction& txn,
                                      const messages::ServicesOverviewQuery& query,
                                      messages::ServicesOverview& out,
                                      const instance_filter& is_visible) const {
  const auto& [restored, index, all] = *counted_;
  if (is_visible && !txn.spend(all.size()))
    return 0;
  const auto visible = is_visible ? visible_part(txn, all, is_visible) : visible_services();
  const auto& services = is_visible ? visible.services : all;
  const auto since = query.options().min_index();
  // A hidden row that changed may have just lost its last visible instance.
  if (query.only_changed() && visible.hidden_index <= since && tells_all_since(txn, query, index))
    out.set_changed_since(since);
  else if (!txn.spend(services.size() * rows_a_service))
    return 0;
  add_rows(&txn, services, query, out);
  return index;
}

void service_overviews::subtract_sidecars(
    const read_transaction& txn, const std::function<bool(std::string_view service)>& is_visible,
    messages::NodeSummaries& out) const {
  std::unordered_map<std::size_t, int> by_node;
  for (const auto& service : counted_->services) {
    for (const auto& [destination, proxies] : service->destinations) {
      if (!txn.spend(1 + proxies.each.size() / sidecars_a_row))
        return;
      if (is_visible(destination) &&
          std::ranges::all_of(service->rows, is_visible, &ServiceOverview::name))
        for_each_sidecar(counted_->services, destination, proxies,
                         [&](const auto& sidecar, const auto&) { ++by_node[sidecar.node]; });
    }
  }
  for (auto& row : *out.mutable_nodes())
    row.set_instance_count(row.instance_count() - by_node[identity_hash(row.node())]);
}

std::uint64_t read_chosen_services(const read_transaction& txn,
                                   const messages::ServicesOverviewQuery& query,
                                   const instance_choice& wanted, messages::ServicesOverview& out) {
  add_rows(&txn, service_counter(txn, wanted).count_all({}), query, out);
  return overview_index(txn);
}

void read_named_services(const read_transaction& txn, const std::set<std::string>& folded_names,
                         messages::ServicesOverview& out) {
  const instance_choice all;
  service_counter counter(txn, all);
  counted_services services;
  for (const auto& name : folded_names)
    services.push_back(std::make_shared<const counted_service>(counter.count(name, 1)));
  add_rows(nullptr, services, {}, out);
}

void summarize_instances(messages::ServiceHealth all, const messages::ServicesOverviewQuery& query,
                         messages::ServicesOverview& out) {
  std::map<std::string, service_under_way> by_name;
  std::string datacenter;
  for (auto& instance : *all.mutable_instances()) {
    check_tally own;
    check_tally of_node;
    for (const auto& check : instance.checks())
      (check.service_id().empty() ? of_node : own).add(check.status());
    if (datacenter.empty())
      datacenter = instance.node().datacenter();
    instance.mutable_service()->set_node(instance.node().node());
    by_name[folded(instance.service().service())].add(instance.service(), own, of_node);
  }
  counted_services services;
  for (auto& [name, service] : by_name)
    services.push_back(
        std::make_shared<const counted_service>(service.finish(name, 1, datacenter)));
  add_rows(nullptr, services, query, out);
}

}  // namespace troupe::storage
